// Which pins a fully protected cluster adds, removes or repairs.
import { expect, it } from 'vitest';
import {
  type PinPlanDeps,
  planPinChange,
} from '../../../../../server/features/storage/automatic-pins/plan.ts';
import { createRecord } from '../../../../../server/swarm/services/data/inventory/record.ts';
import { atSecond, createCachedSwarm, toNode } from '../../../../support/cached-swarm.ts';

type Fields = Record<string, any>;
type Situation = Partial<{
  image: string;
  labels: Fields;
  constraints: string[];
  mount: Fields | null;
  spec: Fields;
  service: Fields;
  tasks: Fields[];
  isRemoved: boolean;
  /** The changes to the record of its volume on `a`, and further records. */
  records: Fields[];
  pin: Fields;
  hasOptOut: boolean;
  labelled: Fields;
  hasSeenLabel: boolean;
  host: Fields;
  canHold: boolean;
}>;

const pinConstraint = 'node.labels.skep.pin.db==true';

const plan = ({
  mount = { Type: 'volume', Source: 'data' },
  records = [{}],
  canHold = true,
  ...given
}: Situation) => {
  const Spec = {
    Name: 'db',
    Labels: given.labels ?? {},
    Mode: { Replicated: { Replicas: 1 } },
    TaskTemplate: {
      ContainerSpec: {
        Image: given.image ?? 'postgres:16',
        Mounts: mount ? [{ ...mount, Target: '/data' }] : [],
      },
      Placement: { Constraints: given.constraints ?? [] },
    },
    ...given.spec,
  };
  const nodes = ['a', 'b', 'm'].map((id) =>
    toNode(id, {
      role: id === 'm' ? 'MANAGER' : 'WORKER',
      labels: given.labelled?.[id] ? { 'skep.pin.db': given.labelled[id] } : {},
    }),
  );
  const fields = given.service && { PreviousSpec: Spec, ...given.service };
  const services = given.isRemoved ? [] : [{ Spec, tasks: given.tasks ?? [{}], fields: fields ?? {} }];
  const { cluster, state } = createCachedSwarm(nodes, services);
  const hosts = nodes.map(({ id }) => ({
    id: `host-${id}`,
    name: id,
    membership: { clusterId: 'c', nodeId: id },
    report: { swarm: { nodeId: id }, allow: canHold ? ['HoldPins'] : [] },
    ...given.host,
  }));
  const inventory = records.map((record) =>
    createRecord({
      ...{ clusterId: 'c', serviceId: 'db', serviceName: 'db', nodeId: 'a', hostname: 'a', hostId: 'host-a' },
      ...{
        kind: mount?.Type === 'bind' ? 'BIND' : 'VOLUME',
        source: mount?.Source ?? 'data',
        slot: 1,
        isShared: false,
      },
      ...record,
    }),
  );
  const deps = {
    state,
    hosts: {
      find: (id: string) => hosts.find((host) => host.id === id) ?? null,
      findByMember: (id: string) => hosts.find((host) => host.name === id) ?? null,
    },
    pins: {
      find: () =>
        given.pin ? { clusterId: 'c', serviceName: 'db', hostIds: ['host-a'], ...given.pin } : null,
      hasOptOut: () => given.hasOptOut ?? false,
    },
    dataTracker: {
      listInCluster: () => inventory,
      listOfService: () => inventory.filter(({ serviceId }) => serviceId === 'db'),
    },
    registries: { list: () => [] },
    automaticPins: { hasSeenLabel: () => given.hasSeenLabel ?? false },
  } as unknown as PinPlanDeps;
  return planPinChange(deps, cluster, 'db', state.service('c', 'db'));
};

const add = { action: 'addAutomaticPin', hostId: 'host-a', nodeId: 'a' };
const remove = { action: 'removeAutomaticPin' };
const tie = 'node.hostname==a';
const automatic = { pin: { isAutomatic: true }, constraints: [pinConstraint], labelled: { a: 'true' } };
const manual = { ...automatic, pin: {} };
const disposable = { labels: { 'skep.disposable-volumes': 'true' } };
const folder = { mount: { Type: 'bind', Source: '/srv/db' } };
const ecrImage = '1.dkr.ecr.eu-west-1.amazonaws.com/db:1';
const rewritten = { service: { UpdatedAt: atSecond(100) } };
const released = {
  service: { UpdatedAt: atSecond(110), UpdateStatus: { State: 'completed', StartedAt: atSecond(100) } },
  tasks: [{ CreatedAt: atSecond(101) }],
};

it.each<[title: string, situation: Situation, change: object | null]>([
  ['one replica has a local volume', {}, add],
  ['it has a folder that its agent knows as local', folder, add],
  ['it is scaled to 0', { spec: { Mode: { Replicated: { Replicas: 0 } } }, tasks: [] }, add],
  ['it mounts nothing', { mount: null, records: [] }, null],
  ['its data is disposable', disposable, null],
  ['its volume is network storage', { records: [{ isShared: true }] }, null],
  ['no agent has confirmed its volume', { records: [{ isShared: null }] }, null],
  ['no agent has confirmed its folder', { ...folder, records: [{ isShared: null }] }, null],
  ['it has two replicas', { spec: { Mode: { Replicated: { Replicas: 2 } } } }, null],
  ['it is global', { spec: { Mode: { Global: {} } } }, null],
  ['it is periodic', { labels: { 'skep.kind': 'periodic' } }, null],
  ['it updates with start-first', { spec: { UpdateConfig: { Order: 'start-first' } } }, null],
  ['no agent can hold a pin', { canHold: false }, null],
  ['its host is ephemeral', { host: { isEphemeral: true } }, null],
  ['a user has unpinned it', { hasOptOut: true }, null],
  ['its task has left the data', { tasks: [{ NodeID: 'b' }] }, null],
  [
    'a removed service has left the same volume elsewhere',
    { records: [{}, { serviceId: 'old', serviceName: 'old', nodeId: 'b', hostname: 'b' }] },
    null,
  ],
  ['it is being updated', { service: { UpdateStatus: { State: 'updating', StartedAt: atSecond(0) } } }, null],

  ['a write may have given it a new token', { image: ecrImage, ...rewritten }, null],
  [
    'it has a private image, and was never changed',
    { image: ecrImage, service: { ...rewritten.service, PreviousSpec: null } },
    add,
  ],
  ['it has a private image, and its last write replaced the task', { image: ecrImage, ...released }, add],
  ['it has its own registry, and was deployed again', { image: '10.0.0.1:5000/db:1', ...rewritten }, add],
  ['it has an image of Docker Hub, and was deployed again', rewritten, add],

  ['its own constraint ties it', { constraints: [tie] }, { ...add, tie }],
  [
    'it is tied, with a folder that no agent sees',
    { ...folder, constraints: [tie], records: [{ isShared: null }] },
    { ...add, tie },
  ],
  [
    'it is tied, and several tasks may write',
    { constraints: [tie], labels: { 'skep.concurrent-writers': 'true' } },
    null,
  ],
  [
    'its tie has moved',
    { ...automatic, pin: { isAutomatic: true, tie }, constraints: ['node.hostname==b', pinConstraint] },
    { ...remove, hasTieEnded: true },
  ],

  ['it has its pin', automatic, null],
  ['its pin is held', { ...automatic, labelled: { a: 'held' }, hasSeenLabel: true }, null],
  ['docker has dropped its pin', { ...automatic, constraints: [] }, add],
  ['docker has dropped a user’s pin', { ...manual, constraints: [] }, add],
  ['docker has dropped a user’s pin to another host', { pin: { hostIds: ['host-b'] } }, null],
  [
    'its label was removed',
    { ...automatic, labelled: {}, hasSeenLabel: true },
    { action: 'restorePinLabel', nodeIds: ['a'] },
  ],
  ['its label was never seen', { ...automatic, labelled: {} }, null],
  ['its label is on another node', { ...automatic, labelled: { b: 'true' }, hasSeenLabel: true }, null],

  ['its pinned data becomes disposable', { ...automatic, ...disposable }, remove],
  [
    'the write with that label has ended the constraint',
    { ...automatic, ...disposable, constraints: [] },
    remove,
  ],
  ['the data of a user’s pin becomes disposable', { ...manual, ...disposable }, null],
  ['it was removed, and has left data', { ...automatic, isRemoved: true }, null],
  ['it was removed with its data', { ...automatic, isRemoved: true, records: [] }, remove],
  [
    'it was removed, and its host is in no swarm',
    { ...automatic, isRemoved: true, records: [], host: { membership: null, report: null } },
    null,
  ],
  ['it was removed with its data, and has a user’s pin', { ...manual, isRemoved: true, records: [] }, null],
])('plans the pin of a service if %s', (_title, situation, change) => {
  expect(plan(situation)).toEqual(change);
});
