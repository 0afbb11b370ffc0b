// Compares what a stack needs from outside with its approvals.

import { groupBy } from '../../../../../shared/group-by.ts';
import type { Actor } from '../../../../audit/actor.ts';
import {
  type Approval,
  coversResource,
  describeResource,
  getResourceKey,
  isHostKind,
  mayUseApproval,
  type Resource,
} from '../../../../swarm/approvals/approval.ts';
import { findRootReason } from '../../../../swarm/approvals/root-access.ts';
import type { StacksDeps } from '../plan/checks.ts';
import { type ClusterState, readClusterState } from '../plan/plan-stack.ts';
import { findApproverRefusal } from './approver.ts';
import { isObjectKind, listResourceUses, type StackContent } from './resources.ts';

export type Requirement = {
  stack: string;
  /** Null for a setting that cannot be approved. */
  resource: Resource | null;
  description: string;
  services: string[];
  /** Why it amounts to root, or null. */
  rootReason: string | null;
  /** The approvals that cover it, including those for other users. */
  approvals: Approval[];
  /** Whether one of them counts for the actor. */
  isApproved: boolean;
  /** Why the actor cannot approve it, or null. */
  obstacle: string | null;
};

/** Lists everything that a caller who has only this stack and no host access needs an approval for. */
export const listRequirements = (
  deps: StacksDeps,
  actor: Actor,
  clusterId: string,
  content: StackContent,
  state: ClusterState,
): Requirement[] => {
  const stack = content.name;
  const uses = listResourceUses(content, state);
  const groups = [
    ...groupBy(uses, (use) => (use.resource ? getResourceKey(use.resource) : use.description)).values(),
  ];
  const requested = groups.flatMap(([use]) => use?.resource ?? []);
  const rootContext = { stack, approvals: deps.approvals.list(clusterId), requested };
  const stackApprovals = deps.approvals.list(clusterId, stack);
  const seesCluster = deps.principals.getStackScope(actor, 'cluster:read', clusterId) === null;

  const checkResource = (resource: Resource): Omit<Requirement, 'stack' | 'services'> => {
    const approvals = stackApprovals.filter((approval) => coversResource(approval, resource));
    const isOrdinary = approvals.some(({ grantees }) => grantees === null);
    const rootReason = isOrdinary ? null : findRootReason(resource, rootContext);
    const refusal = findApproverRefusal(
      deps,
      actor,
      { cluster: clusterId, stack },
      resource,
      rootReason !== null,
    );
    const isMissing = seesCluster && isObjectKind(resource.kind) && !resource.objectId;
    const description = describeResource(resource);
    return {
      // A caller who is limited to stacks must not learn whether an outside object exists.
      resource:
        seesCluster || isHostKind(resource.kind)
          ? resource
          : { ...resource, objectId: null, ownerStack: null },
      description,
      rootReason,
      approvals,
      isApproved: approvals.some((approval) => mayUseApproval(actor, approval)),
      obstacle: refusal?.message ?? (isMissing ? `the ${description} does not exist; create it first` : null),
    };
  };

  return groups.flatMap((group): Requirement[] => {
    const [use] = group;
    if (!use) return [];
    const common = { stack, services: [...new Set(group.map(({ service }) => service))] };
    if (use.resource) return [{ ...common, ...checkResource(use.resource) }];
    const { description, remedy } = use;
    const obstacle = `${description} cannot be approved${remedy ? `; ${remedy}` : ''}`;
    return [
      {
        ...common,
        resource: null,
        description,
        rootReason: null,
        approvals: [],
        isApproved: false,
        obstacle,
      },
    ];
  });
};

/**
 * Reads the cluster, and lists what a parsed stack or a version needs. `isApproved` tells what the actor still lacks.
 * @throws Failure if a read fails.
 */
export const readRequirements = async (
  deps: StacksDeps,
  actor: Actor,
  clusterId: string,
  content: StackContent,
): Promise<Requirement[]> =>
  listRequirements(deps, actor, clusterId, content, await readClusterState(deps, clusterId, content.name));
