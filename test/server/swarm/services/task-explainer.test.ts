// Explaining many services that wait for the same reason costs about as much as explaining one.
import { expect, it } from 'vitest';
import { createTaskExplainer } from '../../../../server/swarm/services/task-explainer.ts';
import { createClock } from '../../../../shared/clock.ts';
import { createCachedSwarm, type ServiceJson, toNode } from '../../../support/cached-swarm.ts';

const pending = { NodeID: null, Status: { State: 'pending' } };
const toService = (Name: string, Placement: object, tasks: object[] = [pending]): ServiceJson => ({
  Spec: { Name, Mode: { Replicated: {} }, TaskTemplate: { ContainerSpec: { Image: 'bb:1' }, Placement } },
  tasks,
});

const explainAll = async (services: readonly ServiceJson[]) => {
  const { cluster, state } = createCachedSwarm([toNode('a')], services);
  const lookups: string[] = [];
  const explainer = createTaskExplainer({
    clusters: { find: () => cluster, onForgotten: () => undefined } as any,
    hosts: { onChange: () => undefined, list: () => [], findByMember: () => null } as any,
    state,
    findLabelLoss: async (_, { key }) => {
      lookups.push(key);
      return null;
    },
    clock: createClock(),
  });
  const waiting = state.tasks(cluster.id).filter((task) => task.state === 'PENDING');
  return { lookups, reasons: await Promise.all(waiting.map((task) => explainer.explain(cluster.id, task))) };
};

it('reads the history of a label once for all services', async () => {
  const { lookups, reasons } = await explainAll([
    toService('one', { Constraints: ['node.labels.disk==ssd'] }),
    toService('two', { Constraints: ['node.labels.disk==ssd'] }),
    toService('three', { Constraints: ['node.labels.gpu==yes'] }),
  ]);
  expect(lookups).toEqual(['disk', 'gpu']);
  expect(reasons.map((reason) => reason?.text)).toEqual([
    'no node can run it: a lacks disk=ssd',
    'no node can run it: a lacks disk=ssd',
    'no node can run it: a lacks gpu=yes',
  ]);
});

it('does not share a placement that depends on the tasks of a service', async () => {
  const { reasons } = await explainAll([
    toService('new', { MaxReplicas: 1 }),
    toService('placed', { MaxReplicas: 1 }, [{}, pending]),
    toService('other', { MaxReplicas: 1 }),
  ]);
  expect(reasons.map((reason) => reason?.excluded.length)).toEqual([0, 1, 0]);
});
