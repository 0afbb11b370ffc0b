// Builds the records and tasks of a service named db, and asks each feature where its data is.

import { listDataPlaces as listRebuildPlaces } from '../../../../../../server/features/disaster-recovery/rebuild/data-places.ts';
import { readNeededData } from '../../../../../../server/features/machines/decommission/needed-data.ts';
import { readServicesWithData } from '../../../../../../server/features/machines/maintenance/data-homes.ts';
import { readMember } from '../../../../../../server/features/storage/move/find-group.ts';
import { toImpactService } from '../../../../../../server/swarm/nodes/impact/state.ts';
import {
  createRecord,
  type DataRecord,
} from '../../../../../../server/swarm/services/data/inventory/record.ts';
import { listDataPlaces as listPinPlaces } from '../../../../../../server/swarm/services/data/pins/data-places.ts';
import { parseSettableFields } from '../../../../../../server/swarm/services/swarm-service.ts';

export type Situation = {
  records: DataRecord[];
  /** The node of each slot's task, or null for one that waits. The cluster has the nodes a to d. */
  tasks: (string | null)[];
  source?: string;
  isGlobal?: boolean;
  isScheduled?: boolean;
  isDeclaredShared?: boolean;
};

export const recordOn = (nodeId: string, fields: Partial<DataRecord> = {}): DataRecord =>
  createRecord({
    clusterId: 'old',
    serviceId: 'id',
    serviceName: 'db',
    kind: 'VOLUME',
    source: 'data',
    nodeId,
    hostname: nodeId,
    hostId: nodeId,
    slot: 1,
    isShared: false,
    ...fields,
  });

export const movedTo = (nodeId: string, source = 'data'): Pick<DataRecord, 'move'> => ({
  move: { nodeId, hostname: nodeId, source, at: new Date(0).toISOString() },
});

const nodes = [...'abcd'].map((id) => ({ id, hostname: id, hostId: id, status: { state: 'READY' } }));
const cluster = { id: 'old', nodes: new Map(nodes.map((node) => [node.id, node])) };
const machines = nodes.map((node) => ({ node, name: node.id, host: { id: node.id } }));

/** Returns a text such as `a>b c`, in which the replica of a has moved to b. */
const formatPlaces = (places: readonly { hostname: string; move?: { hostname: string } | null }[]): string =>
  [...new Set(places.map(({ hostname, move }) => (move ? `${hostname}>${move.hostname}` : hostname)))]
    .sort()
    .join(' ');

export const readAnswers = async (situation: Situation) => {
  const { records, source = 'data', isGlobal, isScheduled, isDeclaredShared } = situation;
  const replicas = isGlobal ? null : situation.tasks.length;
  const options = {
    DriverConfig: { Name: 'local', Options: { type: 'nfs', o: 'addr=nas', device: ':/db' } },
  };
  const mount = { Type: 'volume', Source: source, ...(isDeclaredShared && { VolumeOptions: options }) };
  const spec = {
    Name: 'db',
    Mode: replicas === null ? { Global: {} } : { Replicated: { Replicas: replicas } },
    TaskTemplate: { ContainerSpec: { Image: 'db', Mounts: [mount] } },
  };
  const tasks = situation.tasks.map((nodeId, index) => ({
    id: `task${index}`,
    serviceId: 'id',
    nodeId,
    slot: isGlobal ? null : index + 1,
    state: nodeId ? 'RUNNING' : 'PENDING',
    desiredState: 'RUNNING',
    containerId: nodeId,
  }));
  const service = toImpactService('id', spec);
  const specs = new Map([['id', service]]);
  const read = {
    service: { ...parseSettableFields(spec), id: 'id', name: 'db', replicas },
    stored: { spec },
    tasks,
  };
  const listOfService = (id: string): DataRecord[] =>
    records.filter(({ clusterId, serviceId }) => clusterId === id && serviceId === 'id');
  const dataTracker = {
    listInCluster: () => records,
    listOfService,
    listHomes: (id: string) => new Map([['id', listOfService(id).filter(({ role }) => role === 'HOME')]]),
    refresh: async () => undefined,
  };
  const deps = {
    dataTracker,
    clusters: { find: () => cluster },
    services: { one: async () => read },
    state: { service: (_: string, id: string) => specs.get(id) ?? null },
    pins: { find: () => null },
    workload: {
      readSpecs: async () => specs,
      ofCluster: async () => ({ tasks }),
      readResources: async () => new Map(),
      readImpactState: async () => ({ services: [service], tasks, resources: new Map() }),
    },
  } as never;
  const rebuild = { from: cluster, into: { id: 'new' }, machines, nodes: machines, lost: { nodes } } as never;
  const lost = { id: 'id', name: 'db', spec, engineSpec: spec, tasks, isScheduled } as never;
  return {
    pin: formatPlaces(listPinPlaces(dataTracker, cluster as never, 'db', read as never)),
    move: formatPlaces((await readMember(deps, { clusterId: 'old', nodes, specs } as never, 'id')).homes),
    maintenance: formatPlaces((await readServicesWithData(deps, 'old')).flatMap(({ homes }) => homes)),
    decommission: formatPlaces(await readNeededData(deps, 'old', nodes as never)),
    rebuild: formatPlaces(
      listRebuildPlaces(deps, rebuild, lost).map(({ machine }) => ({ hostname: machine.name })),
    ),
  };
};
