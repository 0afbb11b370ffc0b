// The two answers to the problem UNPINNED_DATA besides a pin: the data is shared, or it is disposable.
import type { Action } from '../actions/action.ts';
import { createMutationAction } from '../actions/mutation.ts';
import type { ProblemSummary } from '../frame/situation.tsx';
import type { RequestFn } from '../live/transport.ts';

const sharedVolumesLabel = 'skep.shared-volumes';
const fileReminder = 'Also add the label to its stack file, or the next deployment removes it.';

/** The alternative step of the problem adds the label for disposable data. The other label has no step. */
export const listDataLabelActions = (
  request: RequestFn,
  { kind, subject, stack, alternativeStep }: ProblemSummary,
): Action[] => {
  const disposable = alternativeStep?.mutation;
  if (kind !== 'UNPINNED_DATA' || !disposable) return [];
  const shared = {
    ...disposable,
    input: { ...(disposable.input as object), spec: { Labels: { [sharedVolumesLabel]: 'true' } } },
  };
  const reminder = stack === null ? '' : ` ${fileReminder}`;
  return [
    createMutationAction(request, shared, {
      title: 'Mark as shared',
      meaning: `Adds the label ${sharedVolumesLabel} to ${subject.name}. Do this only if every node mounts the same storage, because Skep then lets the service start on any node.${reminder}`,
    }),
    createMutationAction(request, disposable, {
      title: 'Mark as disposable',
      meaning: `Adds the label skep.disposable-volumes to ${subject.name}. Do this only if it needs no old data, such as a cache, because Skep then lets the service start empty on any node.${reminder}`,
    }),
  ].filter((action) => action !== null);
};
