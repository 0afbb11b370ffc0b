// Validates and stores new approvals. The caller must hold the lock of the cluster's approvals.
import type { Actor } from '../../../../audit/actor.ts';
import type { Run } from '../../../../operations/action.ts';
import { Failure } from '../../../../platform/failure.ts';
import {
  type Approval,
  describeResource,
  getResourceKey,
  isHostKind,
  type Resource,
} from '../../../../swarm/approvals/approval.ts';
import { findRootReason } from '../../../../swarm/approvals/root-access.ts';
import type { StacksDeps } from '../plan/checks.ts';
import { readClusterState } from '../plan/plan-stack.ts';
import { findApproverRefusal } from './approver.ts';
import { describeApproval } from './record.ts';
import { createResourceResolver, isObjectKind } from './resources.ts';

const maxPerCluster = 5_000;

/** With `ownerStack`, an object need not exist yet: the approval covers it once that stack has created it. */
export type PlannedApproval = Resource & Pick<Approval, 'id' | 'grantees'>;
export type StackApprovals = { stack: string; resources: PlannedApproval[] };

/** Pins an outside object to the one that has its name now. */
const resolveObject = (
  resolve: ReturnType<typeof createResourceResolver>,
  resource: PlannedApproval,
): PlannedApproval => {
  const current = resolve(resource);
  const subject = `the ${describeResource(resource)}`;
  if (isObjectKind(resource.kind) && current.objectId === null) {
    if (resource.ownerStack && !resource.objectId) return resource;
    throw new Failure('NOT_FOUND', `${subject} does not exist`, 'create it first');
  }
  const isReplaced = resource.objectId
    ? resource.objectId !== current.objectId
    : isObjectKind(resource.kind) && (resource.ownerStack ?? current.ownerStack) !== current.ownerStack;
  if (isReplaced)
    throw new Failure('NOT_FOUND', `${subject} was replaced after it was listed`, 'review the list again');
  return { ...resource, ...current };
};

const authorizeResources = (
  deps: StacksDeps,
  actor: Actor,
  clusterId: string,
  { stack, resources }: StackApprovals,
  approvals: readonly Approval[],
  rootHint: string,
): void => {
  const ordinary = new Set(
    approvals.filter((item) => item.stack === stack && !item.grantees).map(getResourceKey),
  );
  for (const resource of resources) {
    const reason = ordinary.has(getResourceKey(resource))
      ? null
      : findRootReason(resource, { stack, approvals, requested: resources });
    const isRoot = reason !== null || resource.grantees !== null;
    const refusal = findApproverRefusal(deps, actor, { cluster: clusterId, stack }, resource, isRoot);
    if (refusal) throw refusal;
    if (isRoot && resource.grantees === null)
      throw new Failure(
        'INVALID_ARGUMENT',
        `the ${describeResource(resource)} amounts to root, because ${reason}`,
        rootHint,
      );
  }
};

const toApproval = (
  resource: PlannedApproval,
  fields: Pick<Approval, 'clusterId' | 'stack' | 'approvedBy' | 'approvedAt'>,
): Approval => ({ objectId: null, ownerStack: null, ...resource, ...fields });

/**
 * Each stack is checked as if those before it had been approved, because their paths can make its own amount to root.
 * @param rootHint tells the caller how to approve what amounts to root.
 * @returns the approvals with the ids of their objects.
 * @throws Failure FORBIDDEN, INVALID_ARGUMENT, TOO_MANY or NOT_FOUND
 */
export const validateApprovals = async (
  deps: StacksDeps,
  actor: Actor,
  clusterId: string,
  stacks: readonly StackApprovals[],
  rootHint: string = 'name the keys or users who may use it',
): Promise<StackApprovals[]> => {
  const approvals = deps.approvals.list(clusterId);
  for (const item of stacks) {
    authorizeResources(deps, actor, clusterId, item, approvals, rootHint);
    const fields = { clusterId, stack: item.stack, approvedBy: actor.name, approvedAt: deps.clock.now() };
    approvals.push(...item.resources.map((resource) => toApproval(resource, fields)));
  }
  if (approvals.length > maxPerCluster)
    throw new Failure(
      'TOO_MANY',
      `a cluster can have at most ${maxPerCluster} approvals`,
      'revoke those of removed stacks; see: skep stack approvals',
    );
  const needsObjects = stacks.some(({ resources }) => resources.some(({ kind }) => !isHostKind(kind)));
  const resolve = needsObjects ? createResourceResolver(await readClusterState(deps, clusterId, '')) : null;
  return stacks.map(({ stack, resources }) => ({
    stack,
    resources: resources.map((resource) =>
      resolve ? resolveObject(resolve, resource) : { ...resource, objectId: null, ownerStack: null },
    ),
  }));
};

/** Approving a resource again adds to its grantees, and never takes it away from anyone. */
const mergeGrantees = (old: Approval | undefined, added: Approval['grantees']): Approval['grantees'] =>
  added === null || old?.grantees === null
    ? null
    : [...new Map([...(old?.grantees ?? []), ...added].map((actor) => [actor.id, actor])).values()];

export const storeApprovals = async (
  deps: Pick<StacksDeps, 'approvals'>,
  run: Run,
  clusterId: string,
  stacks: readonly StackApprovals[],
): Promise<void> => {
  const { actor, startedAt } = run.operation;
  const updates = stacks.flatMap(({ stack, resources }) => {
    const existing = new Map(
      deps.approvals.list(clusterId, stack).map((item) => [getResourceKey(item), item]),
    );
    return resources.map((resource) => {
      const old = existing.get(getResourceKey(resource));
      const merged = {
        ...resource,
        id: old?.id ?? resource.id,
        grantees: mergeGrantees(old, resource.grantees),
      };
      return {
        old,
        next: toApproval(merged, { clusterId, stack, approvedBy: actor.name, approvedAt: startedAt }),
      };
    });
  });
  if (updates.length === 0) return;
  await deps.approvals.replace(
    updates.flatMap(({ old }) => old?.id ?? []),
    updates.map(({ next }) => next),
  );
  for (const { old, next } of updates)
    run.changed(next.stack, [
      { path: `approvals.${next.id}`, old: old ? describeApproval(old) : null, new: describeApproval(next) },
    ]);
};
