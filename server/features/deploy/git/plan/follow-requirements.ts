// Lists what a stack that is about to be followed needs approvals for, as `followStack` will check them.
import type { Actor } from '../../../../audit/actor.ts';
import { type Approval, mayUseApproval } from '../../../../swarm/approvals/approval.ts';
import { findApproverRefusal } from '../../stacks/approvals/approver.ts';
import { listRequirements, type Requirement } from '../../stacks/approvals/requirements.ts';
import { isObjectKind, type StackContent } from '../../stacks/approvals/resources.ts';
import type { StacksDeps } from '../../stacks/plan/checks.ts';
import type { ClusterState } from '../../stacks/plan/plan-stack.ts';

export type RequirementsQuery = {
  clusterId: string;
  caller: Actor;
  source: Actor;
  /** What the earlier stacks of the same request will have approved. It can make a path amount to root. */
  pending: readonly Approval[];
  /** The stacks of the same request, by the kind and name of each object that they create. */
  creators: ReadonlyMap<string, string>;
};

/** `isApproved` refers to the source, and `obstacle` to the caller. */
export const listFollowRequirements = (
  deps: StacksDeps,
  { clusterId, caller, source, pending, creators }: RequirementsQuery,
  content: StackContent,
  state: ClusterState,
): Requirement[] => {
  const list: StacksDeps['approvals']['list'] = (cluster, stack) => [
    ...deps.approvals.list(cluster, stack),
    ...(stack === undefined ? pending : []),
  ];
  const withPending = { ...deps, approvals: { ...deps.approvals, list } };
  return listRequirements(withPending, caller, clusterId, content, state).map((requirement) => {
    const { resource, approvals } = requirement;
    const isApproved = approvals.some((approval) => mayUseApproval(source, approval));
    const isMissing = resource && isObjectKind(resource.kind) && !resource.objectId;
    const ownerStack = isMissing ? creators.get(`${resource.kind} ${resource.name}`) : undefined;
    if (!resource || ownerStack === undefined) return { ...requirement, isApproved };
    const place = { cluster: clusterId, stack: content.name };
    const obstacle = findApproverRefusal(deps, caller, place, resource, false)?.message ?? null;
    return { ...requirement, resource: { ...resource, ownerStack }, isApproved, obstacle };
  });
};

/** Returns the approvals that the source has once these requirements are confirmed. */
export const toPendingApprovals = (
  deps: Pick<StacksDeps, 'clock'>,
  { clusterId, caller, source }: RequirementsQuery,
  requirements: readonly Requirement[],
): Approval[] =>
  requirements.flatMap(({ stack, resource, rootReason }): Approval[] =>
    resource
      ? [
          {
            objectId: null,
            ownerStack: null,
            ...resource,
            id: '',
            clusterId,
            stack,
            grantees: rootReason === null ? null : [source],
            approvedBy: caller.name,
            approvedAt: deps.clock.now(),
          },
        ]
      : [],
  );
