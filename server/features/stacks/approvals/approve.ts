// The approveStack action: stores approvals for exactly the resources that the caller lists.
import * as z from 'zod';
import { isExactPath } from '../../../../shared/spec-policy/mounts.ts';
import { hasTemplate } from '../../../../shared/spec-policy/templates.ts';
import type { Actor } from '../../../audit/actor.ts';
import { defineAction } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { Failure } from '../../../platform/failure.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import {
  type Approval,
  approvalKinds,
  describeResource,
  getResourceKey,
  isHostKind,
  type Resource,
} from '../../../swarm/approvals/approval.ts';
import { findRootReason } from '../../../swarm/approvals/root-access.ts';
import { findWritableCluster } from '../../../swarm/clusters/find.ts';
import type { StacksDeps } from '../plan/checks.ts';
import { readClusterState } from '../plan/plan-stack.ts';
import { stackNameSchema } from '../source.ts';
import { findApproverRefusal } from './approver.ts';
import { findGrantee, type GranteeDeps } from './grantees.ts';
import { describeApproval, getApprovalsLock } from './record.ts';
import { createResourceResolver, isObjectKind } from './resources.ts';

const maxPerCluster = 5_000;

const resourceSchema = z
  .object({
    kind: z.enum(approvalKinds),
    name: z.string().min(1, 'must not be empty').max(4_096),
    readOnly: optional(z.boolean(), false),
    objectId: optional(z.string().max(255)),
    grantees: optional(z.array(z.string().trim().min(1).max(255)).min(1, 'must name a key or user').max(50)),
  })
  .refine(({ name }) => !hasTemplate(name), {
    path: ['name'],
    message: 'has a template, which cannot be approved',
  })
  .refine(({ kind, name }) => kind !== 'HOST_PATH' || isExactPath(name), {
    path: ['name'],
    message: 'must be an absolute path without ..',
  })
  .refine(({ kind, name }) => kind !== 'HOST_NETWORK' || name === 'host', {
    path: ['name'],
    message: 'must be host',
  })
  .refine(({ kind, readOnly }) => kind === 'HOST_PATH' || !readOnly, {
    path: ['readOnly'],
    message: 'applies only to host paths',
  });

const inputSchema = z.object({
  cluster: z.string().min(1).max(255),
  stack: stackNameSchema,
  resources: z
    .array(resourceSchema)
    .min(1, 'must not be empty')
    .max(500)
    .refine((all) => new Set(all.map(getResourceKey)).size === all.length, 'lists a resource twice'),
});

type PlannedApproval = Resource & Pick<Approval, 'id' | 'grantees'>;
type ApprovePlan = { clusterId: string; stack: string; resources: PlannedApproval[] };

/** Pins each outside object to the one that has its name now. */
const resolveObjects = async (deps: StacksDeps, plan: ApprovePlan): Promise<PlannedApproval[]> => {
  if (plan.resources.every(({ kind }) => isHostKind(kind)))
    return plan.resources.map((resource) => ({ ...resource, objectId: null }));
  const resolve = createResourceResolver(await readClusterState(deps, plan.clusterId, plan.stack));
  return plan.resources.map((resource) => {
    const current = resolve(resource);
    const subject = `the ${describeResource(resource)}`;
    if (isObjectKind(resource.kind) && current.objectId === null)
      throw new Failure('NOT_FOUND', `${subject} does not exist`, 'create it first');
    if (resource.objectId && resource.objectId !== current.objectId)
      throw new Failure('NOT_FOUND', `${subject} was replaced after it was listed`, 'review the list again');
    return { ...resource, ...current };
  });
};

const authorizeResources = (
  deps: StacksDeps,
  actor: Actor,
  { clusterId, stack, resources }: ApprovePlan,
): void => {
  const approvals = deps.approvals.list(clusterId);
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
        'name the keys or users who may use it',
      );
  }
};

/** Approving a resource again adds to its grantees, and never takes it away from anyone. */
const mergeGrantees = (old: Approval | undefined, added: Approval['grantees']): Approval['grantees'] =>
  added === null || old?.grantees === null
    ? null
    : [...new Map([...(old?.grantees ?? []), ...added].map((actor) => [actor.id, actor])).values()];

export const approveStackMutation = defineMutation('approveStack', 'service:write', inputSchema);

export const approveStackAction = (deps: StacksDeps & GranteeDeps) =>
  defineAction({
    ...approveStackMutation,
    affectsTasks: false,
    writesServerData: true,
    namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
    resolve: async ({ cluster, stack, resources }, requester) => {
      const { id: clusterId } = findWritableCluster(deps, cluster, requester);
      const place = { cluster: clusterId, stack };
      const planned = resources.map(({ grantees, ...resource }): PlannedApproval => {
        // Looking up a grantee reveals who exists, so the permission comes first.
        const refusal = grantees && findApproverRefusal(deps, requester.actor, place, resource, true);
        if (refusal) throw refusal;
        return {
          ...resource,
          id: uuidv7(),
          grantees: grantees?.map((ref) => findGrantee(deps, ref)) ?? null,
        };
      });
      return {
        clusterId,
        stacks: [stack],
        plan: { clusterId, stack, resources: planned },
        targets: [{ kind: 'STACK', id: stack, name: stack }],
        locks: [getApprovalsLock(clusterId)],
      };
    },
    validate: async (plan, { actor }) => {
      authorizeResources(deps, actor, plan);
      if (deps.approvals.list(plan.clusterId).length + plan.resources.length > maxPerCluster)
        throw new Failure(
          'TOO_MANY',
          `a cluster can have at most ${maxPerCluster} approvals`,
          'revoke those of removed stacks; see: skep stack approvals',
        );
      plan.resources = await resolveObjects(deps, plan);
    },
    execute: (run, { clusterId, stack, resources }) =>
      run.forEachTarget(async () => {
        const { actor, startedAt } = run.operation;
        const existing = new Map(
          deps.approvals.list(clusterId, stack).map((item) => [getResourceKey(item), item]),
        );
        const common = { clusterId, stack, approvedBy: actor.name, approvedAt: startedAt };
        const updates = resources.map((resource) => {
          const old = existing.get(getResourceKey(resource));
          const grantees = mergeGrantees(old, resource.grantees);
          const id = old?.id ?? resource.id;
          return { old, next: { objectId: null, ownerStack: null, ...resource, ...common, id, grantees } };
        });
        await deps.approvals.replace(
          updates.flatMap(({ old }) => old?.id ?? []),
          updates.map(({ next }) => next),
        );
        run.changed(
          stack,
          updates.map(({ old, next }) => ({
            path: `approvals.${next.id}`,
            old: old ? describeApproval(old) : null,
            new: describeApproval(next),
          })),
        );
      }),
  });
