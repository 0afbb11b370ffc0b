// Describes what an action did, for the actions whose changes say more than their phrase.

import type { MutationName } from '../generated/mutations.ts';
import { groupBy } from '../group-by.ts';
import { formatEnum, formatList, formatNamesOrCount, plural } from '../wording.ts';
import { conjugate } from './conjugate.ts';
import { type Description, describeChanges, formatLabel, mergeDrainSteps } from './describe-changes.ts';
import { containsId, formatTargetNames, getInputText } from './phrase.ts';
import { availabilityVerbs, formatMember } from './special-phrases.ts';
import { summarizeValues, type Verbosity } from './summarize-values.ts';
import { type CompletedAction, toFieldChanges } from './target-changes.ts';
import { describeAction, describeRequest } from './verbs.ts';

type Describe<Result> = (completed: CompletedAction, verbosity: Verbosity) => Result;

/** `values` is used for every outcome. If the action succeeded, `success` takes its place. */
type ResultRule = { values?: Describe<string>; success?: Describe<Description> };

const maxBriefItems = 3;

const listItems = (items: readonly string[], noun: string, verbosity: Verbosity): string =>
  formatNamesOrCount([...new Set(items)], noun, verbosity === 'brief' ? maxBriefItems : items.length);

const listParts = (parts: readonly string[], verbosity: Verbosity): string =>
  (verbosity === 'brief' && parts.length > maxBriefItems
    ? [...parts.slice(0, maxBriefItems), `${parts.length - maxBriefItems} more`]
    : parts
  ).join('; ');

const onSuccess = (getValues: Describe<string>): ResultRule => ({
  success: (completed, verbosity) => ({
    text: describeRequest(completed, 'done'),
    values: getValues(completed, verbosity),
  }),
});

const withValues: ResultRule = { values: summarizeValues };
const byChanges: ResultRule = { values: summarizeValues, success: describeChanges };

/** Names the removed volumes, because only their data cannot be restored. */
const describePrune: Describe<Description> = (completed) => {
  const pruned = describeRequest(completed, 'done');
  const volumes = toFieldChanges(completed).flatMap(({ field }) => /^volumes\.(.+)/.exec(field)?.[1] ?? []);
  if (volumes.length === 0) return { text: pruned, values: '' };
  const removed = `removed the ${volumes.length === 1 ? 'volume' : 'volumes'} ${formatList(volumes)}`;
  const text =
    volumes.length < completed.changes.length
      ? `${pruned} and ${removed}`
      : `${removed} from ${formatTargetNames(completed.targets)}`;
  return { text, values: '' };
};

/** Returns text such as `drained, then activated`. */
const listAvailabilities: Describe<string> = (completed, verbosity) => {
  const changes = toFieldChanges({ ...completed, changes: mergeDrainSteps(completed.changes) }).filter(
    (change) => change.field === 'availability' && availabilityVerbs.has(change.new),
  );
  const nodes = [...groupBy(changes, ({ target }) => target)].flatMap(([target, own]) => {
    const verbs = own.map((change) => conjugate(availabilityVerbs.get(change.new) ?? '', 'done'));
    return target ? [{ target, text: verbs.join(', then ') }] : [];
  });
  const parts = [...groupBy(nodes, ({ text }) => text)].map(([text, group]) =>
    group.length === completed.targets.length
      ? text
      : `${formatTargetNames(group.map(({ target }) => target))} ${text}`,
  );
  return listParts(parts, verbosity);
};

/** A host that was a member already did not join, whatever the request changed on it. */
const describeJoin: Describe<Description> = (completed, verbosity) => {
  const members = completed.targets.filter(({ memberNodeId }) => memberNodeId !== undefined);
  const joined = completed.targets.filter(({ memberNodeId }) => memberNodeId === undefined);
  const isOfMember = ({ path }: { path: string }): boolean =>
    members.some(({ memberNodeId }) => path.startsWith(`${memberNodeId}.`));
  const updated = describeChanges(
    { action: 'nodeChanged', outcome: null, targets: members, changes: completed.changes.filter(isOfMember) },
    verbosity,
  );
  if (joined.length === 0) return updated;
  const labels = toFieldChanges({
    ...completed,
    changes: completed.changes.filter((change) => !isOfMember(change)),
  }).flatMap((change) =>
    change.field.startsWith('labels.') ? formatLabel(change.field.slice('labels.'.length), change.new) : [],
  );
  const text = describeRequest({ ...completed, targets: joined }, 'done');
  return {
    text: members.length === 0 ? text : `${text}, and ${updated.text}`,
    values: [labels.length > 0 && `with ${listItems(labels, 'label', verbosity)}`, updated.values]
      .filter(Boolean)
      .join('; '),
  };
};

/** Returns text such as `moved db to w-2; gave up the data of cache`. Records up to 0.4.0 have neither. */
const describeNodeData: Describe<string> = (completed, verbosity) => {
  const changes = toFieldChanges(completed).filter(({ field }) => field.startsWith('data.'));
  return [...groupBy(changes, (change) => change.new)]
    .map(([destination, group]) => {
      const names = group.map(({ field }) => field.slice('data.'.length));
      const services = listItems(names, 'service', verbosity);
      return destination ? `moved ${services} to ${String(destination)}` : `gave up the data of ${services}`;
    })
    .join('; ');
};

const withNodeData =
  (describe: Describe<string>): Describe<string> =>
  (completed, verbosity) =>
    [describeNodeData, describe]
      .map((getPart) => getPart(completed, verbosity))
      .filter(Boolean)
      .join('; ');

const describeRemoval: Describe<string> = (completed) => {
  const forgotten = toFieldChanges(completed).flatMap(({ field, old }) =>
    field === 'host' ? String(old) : [],
  );
  const hosts =
    forgotten.length === completed.targets.length ? '' : `${formatNamesOrCount(forgotten, 'name')} `;
  const forgot = `${forgotten.length === 1 ? 'host' : 'hosts'} ${hosts}forgotten`;
  return `removed from the swarm${forgotten.length > 0 ? `; ${forgot}` : ''}`;
};

const describeApprovals =
  (verb: string, side: 'old' | 'new'): Describe<Description> =>
  (completed, verbosity) => {
    const resources = completed.changes.map((change) => `the ${String(change[side])}`);
    const text =
      resources.length === 0
        ? describeRequest(completed, 'done')
        : `${verb} ${listItems(resources, 'resource', verbosity)} for ${formatTargetNames(completed.targets)}`;
    return { text, values: '' };
  };

const rotatedSecrets: ReadonlyMap<string, string> = new Map([
  ['joinTokens.WORKER', 'the worker join token'],
  ['joinTokens.MANAGER', 'the manager join token'],
  ['unlockKey', 'the unlock key'],
  ['caDigest', 'the root certificate'],
]);

/** Secrets are recorded as digests. An unlock key that appears or vanishes is a change of the setting `autolock`. */
const describeSwarmChange: Describe<Description> = (completed, verbosity) => {
  const rotated = completed.changes.flatMap((change) =>
    change.old && change.new ? (rotatedSecrets.get(change.path) ?? []) : [],
  );
  const settings = completed.changes.filter(({ path }) => !rotatedSecrets.has(path));
  const values = summarizeValues({ ...completed, changes: settings }, verbosity);
  if (rotated.length === 0) return { text: describeRequest(completed, 'done'), values };
  const text = `rotated ${formatList(rotated)} of ${formatTargetNames(completed.targets)}`;
  return { text: settings.length === 0 ? text : `${text}, and changed its settings`, values };
};

/** The targets are named `promoteNodes web-2`. Each step has a record of its own with its result. */
const listFleetSteps: Describe<string> = ({ targets, outcome }, verbosity) => {
  const steps = targets.flatMap((target) => {
    const [, action, name] = /^(\w+) (.+)$/s.exec(target.name) ?? [];
    return action && name ? [{ ...target, action, name }] : [];
  });
  if (steps.length === 0) return outcome === 'SUCCEEDED' ? 'no steps were needed' : '';
  const parts = [...groupBy(steps, ({ action }) => action)].map(([action, group]) =>
    describeAction(action, group, 'base'),
  );
  return `${plural(steps.length, 'step')}: ${listParts(parts, verbosity)}`;
};

const describeAddedNode: Describe<Description> = (completed) => {
  const values = new Map(toFieldChanges(completed).map((change) => [change.field, change.new]));
  const input = { role: values.get('role'), availability: values.get('availability') };
  const text = input.role
    ? describeRequest({ ...completed, action: 'joinHosts', input }, 'done')
    : describeRequest(completed, 'done');
  return { text, values: '' };
};

const listOldAndNew: Describe<string> = ({ changes }, verbosity) =>
  listParts(
    changes.map((change) => [change.old, change.new].filter(Boolean).join(' → ')),
    verbosity,
  );

/** Only a move that has reached its switch has changes of data. */
const listMovedVolumes: Describe<string> = (completed, verbosity) => {
  const moved = completed.changes.filter(({ path }) => path.endsWith('.data'));
  return moved.length === 0
    ? ''
    : `now with ${listItems(
        moved.map((change) => String(change.new)),
        'volume',
        verbosity,
      )}`;
};

/** The labels and the constraint follow from the hosts, so they are left out. */
const describePin: Describe<Description> = (completed, verbosity) => {
  const change = completed.changes.find(({ path }) => path.endsWith('.pin'));
  const [before, after] = [change?.old, change?.new].map((names) =>
    Array.isArray(names) && names.length > 0 ? listItems(names.map(String), 'name', verbosity) : '',
  );
  const text = describeRequest(completed, 'done');
  if (!after) return { text: before ? `${text} from ${before}` : text, values: '' };
  return { text: `${text} to ${after}`, values: before && before !== after ? `before: ${before}` : '' };
};

type InstallSettings = {
  hosts?: number;
  minutes?: number;
  join?: { labels?: { key: string; value?: string }[]; availability?: string; ephemeralMinutes?: number };
};

const formatMinutes = (minutes: number): string => {
  if (minutes % 60 !== 0) return plural(minutes, 'minute');
  return minutes % 1_440 === 0 ? plural(minutes / 1_440, 'day') : plural(minutes / 60, 'hour');
};

/** Returns text such as `joins up to 2 hosts as workers with pool=spot; valid for 7 days`. */
const describeInstallSettings: Describe<string> = ({ input }, verbosity) => {
  const { hosts, minutes, join } = (input ?? {}) as InstallSettings;
  const count = hosts ? `up to ${plural(hosts, 'host')}` : 'hosts';
  const labels = (join?.labels ?? []).map(({ key, value }) => formatLabel(key, value ?? ''));
  const member = formatMember({ availability: join?.availability });
  const withLabels = labels.length > 0 ? ` with ${listItems(labels, 'label', verbosity)}` : '';
  return [
    join ? `joins ${count} as ${member}s${withLabels}` : hosts && `for ${count}`,
    join?.ephemeralMinutes && `removes them after ${formatMinutes(join.ephemeralMinutes)} away`,
    minutes && `valid for ${formatMinutes(minutes)}`,
  ]
    .filter(Boolean)
    .join('; ');
};

const mutationRules: Partial<Record<MutationName, ResultRule>> = {
  acceptDataMove: { values: listOldAndNew },
  applyFleet: { values: listFleetSteps },
  approveStack: { success: describeApprovals('approved', 'new') },
  createEnrolment: onSuccess(describeInstallSettings),
  decommissionNodes: {
    values: withNodeData(listAvailabilities),
    ...onSuccess(withNodeData(describeRemoval)),
  },
  demoteNodes: byChanges,
  deployStack: withValues,
  dissolveCluster: onSuccess(({ targets, clusterName }) =>
    clusterName && targets.length > 0
      ? `${formatTargetNames(targets.toSorted((a, b) => a.name.localeCompare(b.name)))} left`
      : '',
  ),
  drainNodes: { values: listAvailabilities, success: describeChanges },
  followStack: onSuccess(listOldAndNew),
  initCluster: onSuccess((completed) => {
    const name = getInputText(completed, 'name');
    return name === undefined ? '' : `named ${name}`;
  }),
  joinHosts: { success: describeJoin },
  moveService: { values: listMovedVolumes },
  pinService: { success: describePin },
  promoteNodes: byChanges,
  pruneHosts: { success: describePrune },
  rebuildCluster: onSuccess(({ targets }) => {
    const counts = ['SERVICE', 'NETWORK', 'SECRET', 'CONFIG'].flatMap((kind) => {
      const { length } = targets.filter((target) => target.kind === kind);
      return length === 0 ? [] : plural(length, formatEnum(kind));
    });
    return formatList(counts);
  }),
  revokeStackApprovals: { success: describeApprovals('revoked the approval of', 'old') },
  rollbackService: withValues,
  rollbackStack: withValues,
  rollMaintenance: { values: listAvailabilities },
  scaleService: byChanges,
  setNodeAvailability: {
    values: summarizeValues,
    success: (completed, verbosity) =>
      completed.input?.withdraw === true
        ? { text: describeRequest(completed, 'done'), values: listAvailabilities(completed, verbosity) }
        : describeChanges(completed, verbosity),
  },
  // A grant for a cluster has its id.
  updateApiKey: {
    values: (completed, verbosity) =>
      completed.changes.some((change) => containsId(`${change.old} ${change.new}`))
        ? ''
        : summarizeValues(completed, verbosity),
  },
  unpinService: { success: describePin },
  updateCluster: withValues,
  updateNodeLabels: byChanges,
  updateNotificationChannel: withValues,
  updateRepository: withValues,
  updateService: byChanges,
  updateWebhook: withValues,
};

const rules: ReadonlyMap<string, ResultRule> = new Map(
  Object.entries<ResultRule>({
    ...mutationRules,
    addAutomaticPin: { success: describePin },
    addressChanged: { values: listOldAndNew },
    configChanged: withValues,
    hostnameChanged: { values: listOldAndNew },
    networkChanged: withValues,
    nodeAdded: { success: describeAddedNode },
    nodeChanged: byChanges,
    removeAutomaticPin: { success: describePin },
    secretChanged: withValues,
    serviceChanged: byChanges,
    swarmChanged: { success: describeSwarmChange },
    updateRolledBack: withValues,
  }),
);

/** Returns what an action changed although it did not succeed. */
export const describeAttempt: Describe<string> = (completed, verbosity) =>
  rules.get(completed.action)?.values?.(completed, verbosity) ?? '';

export const describeSuccess: Describe<Description> = (completed, verbosity) =>
  rules.get(completed.action)?.success?.(completed, verbosity) ?? {
    text: describeRequest(completed, 'done'),
    values: describeAttempt(completed, verbosity),
  };
