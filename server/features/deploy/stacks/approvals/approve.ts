// The approveStack action: stores approvals for exactly the resources that the caller lists.
import * as z from 'zod';
import { findPathRemedy } from '../../../../../shared/spec-policy/host-paths.ts';
import { hasTemplate } from '../../../../../shared/spec-policy/templates.ts';
import { defineAction } from '../../../../operations/action.ts';
import { optional } from '../../../../operations/input.ts';
import { defineMutation } from '../../../../operations/mutation.ts';
import { uuidv7 } from '../../../../platform/ids.ts';
import { referenceSchema } from '../../../../platform/reference-schema.ts';
import { approvalKinds, getResourceKey } from '../../../../swarm/approvals/approval.ts';
import { findWritableCluster } from '../../../../swarm/clusters/find.ts';
import type { StacksDeps } from '../plan/checks.ts';
import { stackNameSchema } from '../source.ts';
import { findApproverRefusal } from './approver.ts';
import { findGrantee, type GranteeDeps } from './grantees.ts';
import { getApprovalsLock } from './record.ts';
import { type PlannedApproval, storeApprovals, validateApprovals } from './save.ts';

export const resourceSchema = z
  .object({
    kind: z.enum(approvalKinds),
    name: z.string().min(1, 'must not be empty').max(4_096),
    readOnly: optional(z.boolean(), false),
    objectId: optional(z.string().max(255)),
  })
  .refine(({ name }) => !hasTemplate(name), {
    path: ['name'],
    message: 'has a template, which cannot be approved',
  })
  .refine(({ kind, name }) => kind !== 'HOST_PATH' || findPathRemedy(name, 'it') === null, {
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
  cluster: referenceSchema,
  stack: stackNameSchema,
  resources: z
    .array(
      resourceSchema.safeExtend({
        grantees: optional(z.array(referenceSchema).min(1, 'must name a key or user').max(50)),
      }),
    )
    .min(1, 'must not be empty')
    .max(500)
    .refine((all) => new Set(all.map(getResourceKey)).size === all.length, 'lists a resource twice'),
});

export const approveStackMutation = defineMutation('approveStack', 'service:write', inputSchema);

export const approveStackAction = (deps: StacksDeps & GranteeDeps) =>
  defineAction({
    ...approveStackMutation,
    traits: { stackAccess: 'stack' },
    writes: null,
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
      const [validated] = await validateApprovals(deps, actor, plan.clusterId, [plan]);
      plan.resources = validated?.resources ?? [];
    },
    execute: (run, plan) => run.forEachTarget(() => storeApprovals(deps, run, plan.clusterId, [plan])),
  });
