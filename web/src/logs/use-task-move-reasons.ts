// Collects the reasons why tasks leave a node while their logs are shown: an operation on the node, or a
// problem with it.
import { useRef } from 'react';
import { formatActor } from '../../../shared/activity/describe-record.ts';
import { describeAction } from '../../../shared/activity/verbs.ts';
import { RunningDocument } from '../../generated/documents.ts';
import { useSituation } from '../frame/situation.tsx';
import { useLiveQuery } from '../live/live.tsx';

/**
 * Returns reasons by hostname, such as `platform drained w-2: “new kernel”`. A reason is retained after its
 * operation ends, because replacement tasks start later.
 */
export const useTaskMoveReasons = (cluster: string): ReadonlyMap<string, string> => {
  const { data } = useLiveQuery(RunningDocument, { cluster }, { topics: ['operation'] });
  const { problems } = useSituation();
  const reasons = useRef(new Map<string, string>()).current;
  for (const { subject, what } of problems) if (subject.kind === 'NODE') reasons.set(subject.name, what);
  for (const { node } of data?.operations.edges ?? []) {
    const { action, actor, targets, reason } = node;
    const text = `${formatActor(actor)} ${describeAction(action, targets, 'done')}${reason ? `: “${reason}”` : ''}`;
    for (const { kind, name } of targets) if (kind === 'NODE') reasons.set(name, text);
  }
  return reasons;
};
