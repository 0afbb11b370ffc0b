// Describes an audit record in one sentence, for the console and `skep audit --summary`.
import { describeChanges } from './describe-changes.ts';
import { summarizeValues, type Verbosity } from './summarize-values.ts';
import type { CompletedAction } from './target-changes.ts';
import { describeAction } from './verbs.ts';

export type DescribedRecord = CompletedAction & { phase: string };

/** Returns the actor's display name. Docker does not report who made a change through other tools. */
export const formatActor = ({ kind, name }: { kind: string; name: string }): string =>
  kind === 'EXTERNAL' ? 'Someone outside Skep' : name;

/** These are recorded as outside changes, but their author is known. */
const authorByAction: ReadonlyMap<string, string> = new Map([
  ['clusterDiscovered', 'Skep'],
  ['updateRolledBack', 'Swarm'],
]);

export const formatRecordActor = ({
  action,
  actor,
}: {
  action: string;
  actor: { kind: string; name: string };
}): string => authorByAction.get(action) ?? formatActor(actor);

/** Signing in or out and preflight checks change nothing. */
export const isChange = ({ action }: { action: string }): boolean =>
  !/^(sign(In|Out)|preflight)$/.test(action);

/** Returns the two parts of the sentence, such as `deployed shop` and `app shop:1 → shop:2`. `values` can be empty. */
export const summarizeRecord = (
  record: DescribedRecord,
  verbosity: Verbosity = 'brief',
): { text: string; values: string } => {
  const { action, targets, outcome, phase } = record;
  if (phase === 'INTENT') return { text: `asked to ${describeAction(action, targets, 'base')}`, values: '' };
  if (phase !== 'DENIED' && (outcome === null || outcome === 'SUCCEEDED'))
    return describeChanges(record, verbosity);
  return {
    text: `tried to ${describeAction(action, targets, 'base')}`,
    values: summarizeValues(record, verbosity),
  };
};

/** Returns the sentence without its subject: `deployed shop (app shop:1 → shop:2)`, or `tried to drain w-1`. */
export const describeRecord = (record: DescribedRecord, verbosity: Verbosity = 'brief'): string => {
  const { text, values } = summarizeRecord(record, verbosity);
  return values === '' ? text : `${text} (${values})`;
};
