// The revokeStackApprovals action. Services that use a revoked resource keep running.
import * as z from 'zod';
import { sh } from '../../../../../shared/shell-quote.ts';
import { defineAction } from '../../../../operations/action.ts';
import { defineMutation } from '../../../../operations/mutation.ts';
import { Failure } from '../../../../platform/failure.ts';
import { referenceSchema } from '../../../../platform/reference-schema.ts';
import type { Approval } from '../../../../swarm/approvals/approval.ts';
import { findCluster } from '../../../../swarm/clusters/find.ts';
import type { StacksDeps } from '../plan/checks.ts';
import { stackNameSchema } from '../source.ts';
import { findApproverRefusal } from './approver.ts';
import { describeApproval, getApprovalsLock } from './record.ts';

const inputSchema = z.object({
  cluster: referenceSchema,
  stack: stackNameSchema,
  ids: z.array(referenceSchema).min(1, 'must not be empty').max(5_000),
});

type RevokePlan = { clusterId: string; stack: string; ids: string[] };

const listSelected = ({ approvals }: StacksDeps, { clusterId, stack, ids }: RevokePlan): Approval[] =>
  approvals.list(clusterId, stack).filter(({ id }) => ids.includes(id));

export const revokeStackApprovalsMutation = defineMutation(
  'revokeStackApprovals',
  'service:write',
  inputSchema,
);

export const revokeStackApprovalsAction = (deps: StacksDeps) =>
  defineAction({
    ...revokeStackApprovalsMutation,
    traits: { stackAccess: 'stack' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
    resolve: async ({ cluster, stack, ids }, requester) => {
      const { id: clusterId } = findCluster(deps.clusters, cluster, deps.scopeOf, requester);
      return {
        clusterId,
        stacks: [stack],
        plan: { clusterId, stack, ids },
        targets: [{ kind: 'STACK', id: stack, name: stack }],
        locks: [getApprovalsLock(clusterId)],
      };
    },
    validate: async (plan, { actor }) => {
      const { clusterId, stack, ids } = plan;
      const selected = listSelected(deps, plan);
      const missing = ids.find((id) => !selected.some((approval) => approval.id === id));
      if (missing !== undefined)
        throw new Failure(
          'NOT_FOUND',
          `${stack} has no approval ${missing}`,
          sh`see: skep stack approvals ${stack}`,
        );
      for (const approval of selected) {
        const refusal = findApproverRefusal(
          deps,
          actor,
          { cluster: clusterId, stack },
          approval,
          approval.grantees !== null,
        );
        if (refusal) throw refusal;
      }
    },
    execute: (run, plan) =>
      run.forEachTarget(async () => {
        const revoked = listSelected(deps, plan);
        await deps.approvals.replace(plan.ids, []);
        run.changed(
          plan.stack,
          revoked.map((approval) => ({
            path: `approvals.${approval.id}`,
            old: describeApproval(approval),
            new: null,
          })),
        );
      }),
  });
