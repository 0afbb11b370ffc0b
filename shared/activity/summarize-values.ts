// Summarizes the old and new values of a record on one line: `app shop:1 → shop:2, variable MODE changed`.
import { formatEnum } from '../wording.ts';
import { containsId, inferStackName, isStackAction } from './phrase.ts';
import {
  type CompletedAction,
  groupChangesByTarget,
  isRolledBack,
  type TargetChanges,
} from './target-changes.ts';
import { formatValues, type ValueChange } from './value-changes.ts';

/** `brief` fits a row of a list, and `full` leaves nothing out. */
export type Verbosity = 'brief' | 'full';

const maxBriefChanges = 3;
const maxBriefLength = 60;

/** Leaves out the registry and path if only the tag or the digest differs. Tags alone would read as replicas. */
const shortenImages = (change: ValueChange): ValueChange => {
  const [old, next] = [change.old, change.new].map((image) => /^(.*\/)(([^/:@]+)[^/]*)$/.exec(image ?? ''));
  const isSameRepository = old?.[1] === next?.[1] && old?.[3] === next?.[3];
  return old?.[2] && next?.[2] && isSameRepository ? { ...change, old: old[2], new: next[2] } : change;
};

/** The keys of these maps are the user's own text. */
const mapKeyPattern = /^(.*?(?:labels|env|sysctls|options|opts|variables))\.(.*)$/is;

/** Turns `UpdateConfig.Delay` into `update config delay`, and `Env.MODE` into `variable MODE`. */
const toNoun = (field: string): string => {
  const [, path = field, key] = mapKeyPattern.exec(field) ?? [];
  const words = path
    .replace(/^Spec\.(?:(?:Orchestration|Raft|Dispatcher|CAConfig|EncryptionConfig)\.)?/, '')
    .replace(/^AutoLockManagers$/, 'autolock')
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .replaceAll('.', ' ')
    .replace(/\b[A-Z](?=[a-z])/g, (letter) => letter.toLowerCase())
    .replace(/^env$/, 'variables');
  return key === undefined ? words : `${words.replace(/s$/, '')} ${key}`;
};

const describeValue = (change: ValueChange, followsName: boolean, verbosity: Verbosity): string => {
  if (change.field === 'Image') return `${followsName ? '' : 'image '}${formatValues(shortenImages(change))}`;
  const { field, kind, old, new: next } = change;
  const noun = toNoun(field);
  const values = [old, next].filter((value) => value !== null).join(' → ');
  const isTooLong = verbosity === 'brief' && values.length > maxBriefLength;
  if (values === '' || isTooLong || containsId(values)) return `${noun} ${kind}`;
  if (kind === 'changed') return `${noun} ${values}`;
  return `${noun}${/^(Container)?Labels\./.test(field) ? '=' : ' '}${values} ${kind}`;
};

/** New images matter most, then other changes of services. */
const getRank = ({ target, changes }: TargetChanges): number =>
  changes[0]?.field === 'Image' ? 0 : target?.kind === 'SERVICE' ? 1 : 2;

/** Returns an empty text if the record has no changes. */
export const summarizeValues = (completed: CompletedAction, verbosity: Verbosity): string => {
  const { action, targets } = completed;
  const prefix = isStackAction(action) ? `${inferStackName(targets)}_` : '';
  const formatName = ({ target }: TargetChanges): string => {
    if (!target || (prefix === '' && targets.length === 1)) return '';
    const name = target.name.startsWith(prefix) ? target.name.slice(prefix.length) : target.name;
    return prefix === '' || target.kind === 'SERVICE' ? `${name} ` : `${formatEnum(target.kind)} ${name} `;
  };
  const groups = groupChangesByTarget(completed).sort((a, b) => getRank(a) - getRank(b));
  const isAllRolledBack = isRolledBack(groups);
  let remaining = verbosity === 'brief' ? maxBriefChanges : Number.POSITIVE_INFINITY;
  let omitted = 0;
  const parts = groups.flatMap((group, index) => {
    const name = formatName(group);
    const phrases = group.lifecycle
      ? [group.lifecycle]
      : group.changes.map((change) => describeValue(change, name !== '', verbosity));
    // Each object gets one phrase before any gets a second.
    const shown =
      remaining === 0 ? [] : phrases.slice(0, Math.max(1, remaining - (groups.length - index - 1)));
    remaining -= shown.length;
    omitted += phrases.length - shown.length;
    const suffix = group.isRolledBack && !isAllRolledBack ? ', rolled back' : '';
    return shown.length === 0 ? [] : [`${name}${shown.join(', ')}${suffix}`];
  });
  return [...parts, omitted > 0 && `${omitted} more`, isAllRolledBack && 'rolled back']
    .filter(Boolean)
    .join('; ');
};
