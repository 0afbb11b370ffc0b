// Who may approve or revoke a resource: only someone who could use it in the stack without an approval.
import { wholeCluster } from '../../../../../shared/grants.ts';
import type { Actor } from '../../../../audit/actor.ts';
import { needsPermission } from '../../../../operations/needs-permission.ts';
import { Failure } from '../../../../platform/failure.ts';
import { describeResource, isHostKind, type Resource } from '../../../../swarm/approvals/approval.ts';
import type { StacksDeps } from '../plan/checks.ts';

export type ApproverDeps = Pick<StacksDeps, 'authorize' | 'principals'>;

/** Returns the refusal if the actor may not approve the resource, or null. */
export const findApproverRefusal = (
  deps: ApproverDeps,
  actor: Actor,
  place: { cluster: string; stack: string },
  resource: Resource,
  isRoot: boolean,
): Failure | null => {
  const subject = `an approval of the ${describeResource(resource)}`;
  const hasPermission = (permission: string): boolean => deps.authorize(actor, permission, place);
  if (!hasPermission('service:write')) return needsPermission(deps, actor, place, subject, 'service:write');
  if (!isHostKind(resource.kind) && !deps.authorize(actor, 'service:write', wholeCluster(place.cluster)))
    return new Failure(
      'FORBIDDEN',
      `${subject} requires the permission service:write for the whole cluster`,
      'ask an operator of the cluster',
    );
  if (hasPermission('service:engine')) return null;
  if (isRoot) return needsPermission(deps, actor, place, subject, 'service:engine');
  return isHostKind(resource.kind) && !hasPermission('service:privileged')
    ? needsPermission(deps, actor, place, subject, 'service:privileged')
    : null;
};
