// Builds the cached state of a small swarm from Docker's JSON, for the tables of decisions that need no engine.
import type { Cluster, ObservedNode } from '../../server/swarm/clusters/cluster.ts';
import { createSwarmState } from '../../server/swarm/services/state.ts';
import { engineServiceSchema } from '../../server/swarm/services/swarm-service.ts';
import { parseTasks } from '../../server/swarm/tasks/tasks.ts';

type Fields = Record<string, any>;

export const atSecond = (second: number): string =>
  new Date(Date.UTC(2027, 0, 1) + second * 1_000).toISOString();

export const toNode = (id: string, fields: Fields = {}): ObservedNode =>
  ({
    id,
    hostname: id,
    hostId: `host-${id}`,
    role: 'WORKER',
    availability: 'ACTIVE',
    status: { state: 'READY' },
    labels: {},
    engineLabels: {},
    engineVersion: '28.5.0',
    platform: { os: 'linux', architecture: 'x86_64' },
    resources: { cpus: 2, memoryBytes: 4e9 },
    ...fields,
  }) as ObservedNode;

export type ServiceJson = {
  Spec: Fields;
  /** Each runs on the node `a` with the service's template, unless it says otherwise. */
  tasks?: Fields[];
  /** The other fields of the service, such as `PreviousSpec`. */
  fields?: Fields;
};

export const createCachedSwarm = (nodes: readonly ObservedNode[], services: readonly ServiceJson[]) => {
  const cluster = {
    id: 'c',
    name: 'c',
    nodes: new Map(nodes.map((node) => [node.id, node])),
  } as unknown as Cluster;
  const state = createSwarmState();
  const at = new Date();
  for (const { Spec, tasks = [{}], fields } of services) {
    const times = { Version: { Index: 1 }, CreatedAt: atSecond(0), UpdatedAt: atSecond(0) };
    const service = engineServiceSchema.parse({ ID: Spec.Name, ...times, Spec, ...fields });
    const found = parseTasks(
      tasks.map((task, index) => ({
        ID: `${Spec.Name}-${index}`,
        ...times,
        ServiceID: Spec.Name,
        NodeID: 'a',
        Slot: index + 1,
        DesiredState: 'running',
        Status: { State: 'running' },
        Spec: Spec.TaskTemplate,
        ...task,
      })),
    );
    state.keepServices(cluster.id, { found: [service], gone: [], at, isWhole: true });
    state.keepTasks(cluster.id, { found, of: new Map([[service.id, found.map(({ id }) => id)]]), at });
  }
  state.hasAllTasks(cluster.id, at);
  return { cluster, state };
};
