// Tells a caller who else wants a node drained or paused.
import { describeNodeChange } from '../../../shared/node-change-verbs.ts';
import { toSingleLine } from '../../../shared/printable.ts';
import type { Actor } from '../../audit/actor.ts';
import type { AvailabilityRequest } from '../../hosts/host.ts';
import type { Warning } from '../../operations/operation.ts';
import { withMessage } from '../../platform/finding.ts';
import { mutationStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Withdrawal } from './requests.ts';

const maxNamedRequests = 3;

/** Returns text such as `drained by alice (bad RAM); paused outside Skep`. */
export const describeRequests = (requests: readonly AvailabilityRequest[]): string => {
  const named = requests.slice(0, maxNamedRequests).map(({ availability, actor, reason }) => {
    const text = describeNodeChange({ new: availability, actor });
    return `${text.charAt(0).toLowerCase()}${text.slice(1)}${reason === null ? '' : ` (${reason})`}`;
  });
  const omitted = requests.length - named.length;
  return toSingleLine([...named, ...(omitted > 0 ? [`${omitted} more`] : [])].join('; '));
};

/**
 * An install command drains its node only until someone activates it, so its request needs no confirmation.
 * @param reference names the node in the command that withdraws. Omit it if the node does not exist yet.
 */
export const warnOfEndedRequests = (
  { id: actorId }: Actor,
  { id, hostname, reference }: { id: string; hostname: string; reference?: string },
  requests: readonly AvailabilityRequest[],
): Warning[] => {
  const others = requests.filter(({ actor }) => actor.id !== actorId && actor.kind !== 'INSTALL_LINE');
  if (others.length === 0) return [];
  const canWithdraw = reference !== undefined && requests.some(({ actor }) => actor.id === actorId);
  return [
    withMessage({
      code: 'ENDS_OTHER_REQUEST',
      target: id,
      title: `activating ${hostname} ends someone else’s request: ${describeRequests(others)}`,
      nextSteps: canWithdraw
        ? [mutationStep('To end only your own request, withdraw it', skep.withdrawRequest(reference, id))]
        : [],
    }),
  ];
};

export const warnOfRemainingRequests = (
  nodeId: string,
  { hostname, availability, remaining }: Pick<Withdrawal, 'hostname' | 'availability' | 'remaining'>,
): Warning[] =>
  remaining.length === 0
    ? []
    : [
        withMessage({
          code: 'OTHER_REQUESTS_REMAIN',
          target: nodeId,
          title: `${hostname} stays ${availability === 'DRAIN' ? 'drained' : 'paused'} for another request: ${describeRequests(remaining)}`,
        }),
      ];
