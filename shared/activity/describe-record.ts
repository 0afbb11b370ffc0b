// Describes an audit record or an operation in one sentence. The server returns it as `summary`.
import { formatTime } from '../format-time.ts';
import { isOpen } from '../operation-states.ts';
import type { Description } from './describe-changes.ts';
import { describeAttempt, describeSuccess } from './describe-results.ts';
import { getInputText } from './phrase.ts';
import type { Verbosity } from './summarize-values.ts';
import { type CompletedAction, sortChangesByTarget } from './target-changes.ts';
import type { Change } from './value-changes.ts';
import { describeRequest } from './verbs.ts';

/** An operation has the phase OUTCOME, or DRY_RUN, and its state as `outcome`. */
export type DescribedRecord = Omit<CompletedAction, 'changes'> & {
  phase: string;
  /** The data that the change puts at risk. Only an operation knows it. */
  dataAtRisk?: string | undefined;
  /** The services that the change leaves without a task. Only an operation knows them. */
  stoppedServices?: string | undefined;
  /** The safety checks that the request listed. Only the record of an intent has them. */
  requestedOverrides?: readonly string[] | undefined;
  /** The safety checks that failed and were overridden. Only the record of an outcome has them. */
  overriddenChecks?: readonly string[] | undefined;
  /** Missing if the reader may not see them. */
  changes?: readonly Change[] | undefined;
};

/** Returns the actor's display name. Docker does not report who made a change through other tools. */
export const formatActor = ({ kind, name }: { kind: string; name: string }): string => {
  if (kind === 'EXTERNAL') return 'Someone outside Skep';
  return kind === 'INSTALL_LINE' ? name.replace(/^line:/, 'install command ') : name;
};

/** Returns the stored name of an install command that `formatActor` has formatted, and any other name as it is. */
export const toStoredActorName = (name: string): string => name.replace(/^install command /i, 'line:');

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

/** These actions record each change. A record from Skep 0.3.0 or earlier, or one without targets, marks nothing as unchanged. */
const recordsAllChanges =
  /^(confirmEnrolments|promoteNodes|demoteNodes|drainNodes|setNodeAvailability|updateNodeLabels|scaleService)$/;

const withoutValues = (text: string): Description => ({ text, values: '' });

/** Whether Skep may have found this change after a gap. Its input then has the time at which it happened. */
export const mayBeRecovered = ({ action }: { action: string }): boolean =>
  /^node(Added|Changed|Removed)$/.test(action);

const withOccurrence = (record: DescribedRecord, { text, values }: Description): Description => {
  const occurredAt = mayBeRecovered(record) && getInputText(record, 'occurredAt');
  // An agent may report a hold of pins much later.
  const journaledAt = record.phase === 'OBSERVED' && getInputText(record, 'journaledAt');
  const note = occurredAt
    ? `happened at ${formatTime(occurredAt)}, during a gap`
    : journaledAt &&
      `at ${formatTime(journaledAt)}${record.input?.isConfirmed === false ? ', result unknown' : ''}`;
  return { text, values: [values, note].filter(Boolean).join('; ') };
};

/** An intent does not say whether the operation will be refused. `asked to` is for requests that changed nothing. */
const describeIntent = (action: string, request: string): string =>
  action === 'rollMaintenance' ? request.replace(/^run/, 'requested') : `sent a request to ${request}`;

const summarizeAction = (record: DescribedRecord, verbosity: Verbosity): Description => {
  const { action, targets, outcome, phase } = record;
  const changes = sortChangesByTarget({ ...record, changes: record.changes ?? [] });
  const request = describeRequest(record, 'base');
  const changedTargets = targets.filter(({ unchanged }) => !unchanged);
  const isUnchanged = outcome === 'SUCCEEDED' && targets.length > 0 && changedTargets.length === 0;
  if (phase === 'INTENT') return withoutValues(describeIntent(action, request));
  if (phase === 'DRY_RUN' && outcome !== 'SUCCEEDED') return withoutValues(`could not ${request}`);
  if (phase === 'DRY_RUN') return withoutValues(`would ${isUnchanged ? 'not need to ' : ''}${request}`);
  if (outcome === 'QUEUED') return withoutValues(`is waiting to ${request}`);
  if (isOpen(outcome ?? '')) return withoutValues(`is ${describeRequest(record, 'doing')}`);
  if (phase === 'DENIED' || (outcome !== null && outcome !== 'SUCCEEDED'))
    return { text: `tried to ${request}`, values: describeAttempt({ ...record, changes }, verbosity) };
  if (isUnchanged) return withoutValues(`asked to ${request}, which changed nothing`);
  if (record.changes?.length === 0 && recordsAllChanges.test(action))
    return withoutValues(`asked to ${request}, but no change was recorded`);
  return withOccurrence(record, describeSuccess({ ...record, targets: changedTargets, changes }, verbosity));
};

const describeOverrides = ({ requestedOverrides = [], overriddenChecks = [] }: DescribedRecord): string => {
  if (overriddenChecks.length > 0)
    return `overrode the safety check${overriddenChecks.length > 1 ? 's' : ''} ${overriddenChecks.join(', ')}`;
  return requestedOverrides.length > 0 ? `asked to override ${requestedOverrides.join(', ')}` : '';
};

/** Returns the two parts of the sentence, such as `deployed shop` and `app shop:1 → shop:2`. */
export const summarizeRecord = (record: DescribedRecord, verbosity: Verbosity = 'brief'): Description => {
  const { text, values } = summarizeAction(record, verbosity);
  const risk = record.dataAtRisk && `data at risk: ${record.dataAtRisk}`;
  const stops = record.stoppedServices && `stops ${record.stoppedServices}`;
  return { text, values: [describeOverrides(record), values, stops, risk].filter(Boolean).join('; ') };
};

/** `tried to` alone means that it failed. */
const outcomeNotes: ReadonlyMap<string | null, string> = new Map([
  ['REFUSED', 'refused'],
  ['CANCELLED', 'cancelled'],
  ['CANCELLING', 'being cancelled'],
  ['UNRESOLVED', 'result unknown'],
]);

const describeOutcome = ({ phase, outcome, input }: DescribedRecord): string => {
  if (phase === 'DENIED') return Number(input?.count) > 1 ? `denied ${Number(input?.count)} times` : 'denied';
  return phase === 'DRY_RUN' ? '' : (outcomeNotes.get(outcome) ?? '');
};

export const appendValues = (text: string, values: string): string =>
  values === '' ? text : `${text} (${values})`;

/** Returns the sentence without its subject: `deployed shop (app shop:1 → shop:2)`, or `tried to drain w-1 (refused)`. */
export const describeRecord = (record: DescribedRecord, verbosity: Verbosity = 'brief'): string => {
  const { text, values } = summarizeRecord(record, verbosity);
  return appendValues(text, [describeOutcome(record), values].filter(Boolean).join('; '));
};
