// Predicts the refusals of the next release from a spec.
import { expect, it } from 'vitest';
import type { NodeObservation } from '../../../../../server/swarm/clusters/observe/observation.ts';
import type { HostResources } from '../../../../../server/swarm/nodes/impact/local-data.ts';
import { toImpactService } from '../../../../../server/swarm/nodes/impact/state.ts';
import { predictMountRisks } from '../../../../../server/swarm/services/data/warnings/release-risks.ts';

type Case = {
  replicas?: number;
  nodeIds?: string[];
  taskNodeIds?: string[];
  order?: string;
  parallelism?: number;
  maxReplicas?: number;
  isGlobal?: boolean;
  reported?: 'LOCAL' | 'SHARED' | 'SPECIAL';
};

const predict = ({ replicas = 1, nodeIds = ['a', 'b', 'c'], taskNodeIds = [], reported, ...spec }: Case) => {
  const service = toImpactService('id', {
    Mode: spec.isGlobal ? { Global: {} } : { Replicated: { Replicas: replicas } },
    UpdateConfig: { Order: spec.order ?? 'stop-first', Parallelism: spec.parallelism ?? 1 },
    TaskTemplate: {
      ContainerSpec: { Image: 'app:1', Mounts: [{ Type: 'bind', Source: '/srv/data', Target: '/data' }] },
      Placement: { MaxReplicas: spec.maxReplicas ?? 0 },
    },
  });
  const paths = new Map(reported ? [['/srv/data', reported]] : []);
  const resources: HostResources = { volumes: new Map(), images: new Map(), paths };
  const risks = predictMountRisks({
    service,
    replicas,
    nodes: nodeIds.map((id) => ({ id, hostname: id }) as NodeObservation),
    taskNodeIds,
    resources: new Map(nodeIds.map((id) => [id, resources])),
  });
  return Object.entries(risks).flatMap(([name, mounts]) => (mounts.length > 0 ? name : []));
};

it.each<[string, Case, string[]]>([
  ['a folder that no host has reported', {}, ['missed']],
  ['a local folder', { reported: 'LOCAL' }, ['missed']],
  ['network storage', { reported: 'SHARED' }, []],
  ['one eligible node', { nodeIds: ['a'] }, []],
  ['no eligible node', { nodeIds: [] }, []],
  ['no replicas', { replicas: 0 }, []],
  ['a global service', { isGlobal: true }, []],
  ['a free node', { replicas: 2 }, ['missed']],
  ['a replica on each node', { replicas: 3 }, []],
  ['replicas that are spread unevenly', { replicas: 3, taskNodeIds: ['a', 'a', 'b'] }, ['missed']],
  ['replicas that are replaced together', { replicas: 3, parallelism: 2 }, ['missed']],
  ['the same with one replica per node', { replicas: 3, parallelism: 2, maxReplicas: 1 }, []],
  ['a task on a paused node', { nodeIds: ['b'], taskNodeIds: ['a'] }, ['missed']],
  ['start-first', { order: 'start-first' }, ['missed', 'contested']],
  ['start-first on network storage', { order: 'start-first', reported: 'SHARED' }, ['contested']],
  ['start-first on a socket', { order: 'start-first', reported: 'SPECIAL' }, []],
  [
    'start-first with replicas that share data',
    { order: 'start-first', replicas: 2, reported: 'SHARED' },
    [],
  ],
])('%s', (_, input, expected) => {
  expect(predict(input)).toEqual(expected);
});
