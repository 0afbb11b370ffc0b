// Adds `Task.cause`, which explains why a task is not running.
import { builder, deprecateId } from '../../../graphql/builder.ts';
import { NextStepRef, withPlace } from '../../../graphql/next-step.ts';
import { listClustersInScope } from '../../clusters/find.ts';
import { getStackName } from '../../clusters/object-rules/stack-scope.ts';
import type { ExcludedNode } from '../../nodes/explain-placement.ts';
import { TaskRef } from '../../nodes/schema/task.ts';
import { placementRules, type Refusal } from '../../tasks/placement.ts';
import { postponeActivation } from '../data/old-writers.ts';
import type { TaskReason } from '../task-explainer.ts';

const PlacementRuleEnum = builder.enumType('PlacementRule', {
  description: 'A rule of Docker’s scheduler, in the order in which it applies them.',
  values: placementRules,
});
const RefusalRef = builder.objectRef<Refusal>('PlacementRefusal').implement({
  description: 'One reason why nodes cannot run a task.',
  fields: (t) => ({
    rule: t.expose('rule', { type: PlacementRuleEnum }),
    text: t.exposeString('detail', { description: 'Follows the node’s name, such as `lacks disk=ssd`.' }),
  }),
});
const ExcludedNodeRef = builder.objectRef<ExcludedNode>('ExcludedNode').implement({
  description: 'A node that cannot run a task, with the reasons.',
  fields: (t) => ({
    id: t.exposeID('id', deprecateId('nodeId')),
    nodeId: t.exposeID('id'),
    hostname: t.exposeString('hostname'),
    refusals: t.expose('refusals', {
      type: [RefusalRef],
      description: 'All rules that exclude the node. Docker’s own message counts it under the first.',
    }),
  }),
});
const TaskCauseRef = builder.objectRef<TaskReason>('TaskCause').implement({
  description: 'Why a task does not run.',
  fields: (t) => ({
    text: t.exposeString('text', { description: 'In one sentence.' }),
    nextStep: t.expose('next', { type: NextStepRef }),
    excludedNodes: t.expose('excluded', {
      type: [ExcludedNodeRef],
      description: 'The nodes that cannot run a task which waits for a node, and why.',
    }),
  }),
});

builder.objectField(TaskRef, 'cause', (t) =>
  t.field({
    type: TaskCauseRef,
    nullable: true,
    description: 'Why the task does not run. Null if it runs or ended as it should.',
    resolve: async (task, _, { clusters, scopeOf, requester, state, explainTask, principals }) => {
      const cluster = listClustersInScope(clusters, scopeOf(requester)).find(
        ({ id }) => task.serviceId !== null && state.tasks(id, task.serviceId).length > 0,
      );
      if (!cluster) return null;
      const scope = principals.getStackScope(requester.actor, 'cluster:read', cluster.id);
      const reason = await explainTask.explain(cluster.id, task, scope);
      const service = state.service(cluster.id, task.serviceId ?? '');
      const place = { cluster: cluster.id, stack: service && getStackName(service) };
      if (!reason) return null;
      const next = withPlace(postponeActivation(state, cluster, reason.next), place);
      return withPlace({ ...reason, next }, place);
    },
  }),
);
