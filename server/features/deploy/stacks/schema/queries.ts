// GraphQL queries for stacks.

import * as z from 'zod';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { invalidInput } from '../../../../platform/failure.ts';
import { listClustersInScope } from '../../../../swarm/clusters/find.ts';
import { isInStacks } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import { allowStaleDescription } from '../../../../swarm/services/schema/queries.ts';
import { listStaleServices, type ServiceView } from '../../../../swarm/services/schema/swarm-service.ts';
import { getCallerRights } from '../plan/checks.ts';
import { planDeployment } from '../plan/plan-deployment.ts';
import { listStepDenials } from '../plan/step-access.ts';
import { findPlanRefusal } from '../plan/validate-plan.ts';
import { deployOptionFields, loadStack, stackNameSchema, stackSourceFields } from '../source.ts';
import { groupByStack } from '../stacks.ts';
import { PlanStackInput } from './inputs.ts';
import { StackRef } from './stack.ts';
import { StackPlanRef } from './stack-plan.ts';
import { findWritableStack } from './writable-stack.ts';

const sourceSchema = z.object({ ...stackSourceFields, ...deployOptionFields, stack: stackNameSchema });

builder.queryFields((t) => ({
  stacks: t.field({
    type: [StackRef],
    nullable: true,
    ...withPermission(
      'cluster:read',
      'The stacks of a cluster, sorted by name, also those that docker deployed. Null if the cluster does not exist or you may not see it. Read live, with the codes of `services`.',
    ),
    extensions: { cost: 500 },
    args: {
      cluster: t.arg.id({ required: true }),
      allowStale: t.arg.boolean({ description: allowStaleDescription }),
    },
    resolve: async (
      _,
      { cluster, allowStale },
      { clusters, scopeOf, requester, services, lastKnown, principals },
    ) => {
      const found = listClustersInScope(clusters, scopeOf(requester)).find(
        ({ id }) => id === String(cluster),
      );
      if (!found) return null;
      const stackScope = principals.getStackScope(requester.actor, 'cluster:read', found.id);
      const toStacks = (all: readonly ServiceView[]) =>
        groupByStack(all.filter((service) => isInStacks(stackScope, service)));
      const readLive = async () =>
        toStacks((await services.all(found.id)).map((service) => ({ ...service, clusterId: found.id })));
      if (!allowStale) return readLive();
      return lastKnown.readWithFallback(found.id, readLive, (known) => {
        const stacks = toStacks(listStaleServices(known, found.id));
        // An empty list cannot say that it is stale.
        return stacks.length > 0 ? stacks : readLive();
      });
    },
  }),
  planStack: t.field({
    type: StackPlanRef,
    nullable: true,
    ...withPermission(
      'service:write',
      'Shows what deployStack would change, without changing anything. Null if the cluster does not exist or you may not see it. Codes: BAD_USER_INPUT with the lines of a stack file, and those of `services`.',
    ),
    extensions: { cost: 1_000 },
    args: { input: t.arg({ type: PlanStackInput, required: true }) },
    resolve: async (_, { input }, context) => {
      const { clusters, scopeOf, requester, principals } = context;
      const found = listClustersInScope(clusters, scopeOf(requester)).find(
        ({ id }) => id === String(input.cluster),
      );
      const place = found && findWritableStack(context, found.id, input.stack, 'planning');
      if (!found || !place) return null;
      const parsed = sourceSchema.safeParse(input);
      if (!parsed.success)
        throw invalidInput(
          ['input', ...(parsed.error.issues[0]?.path ?? [])],
          parsed.error.issues.map(({ path, message }) => `input.${path.join('.')} ${message}`).join(', '),
        );
      const deps = { ...context, authorize: principals.authorize };
      const source = await loadStack(deps, found.id, parsed.data.stack, parsed.data);
      const rights = getCallerRights(deps, requester, place);
      const plan = await planDeployment(deps, found.id, source, { ...parsed.data, ...rights });
      const hint = findPlanRefusal(deps, requester.actor, found.id, plan)?.hint ?? null;
      for (const { step, message } of listStepDenials(deps, requester.actor, place, plan.steps))
        step.problems.unshift(message);
      return { ...plan, refusalHint: hint };
    },
  }),
}));
