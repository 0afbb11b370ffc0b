// The impact analysis on constructed clusters. impact.long.real.test.ts compares it with real engines.

import { describe, expect, it } from 'vitest';
import type { AnonymousData } from '../../../../server/operations/service-impact.ts';
import { getCurrentQuorum } from '../../../../server/swarm/clusters/health/quorum.ts';
import { nodeObservationSchema } from '../../../../server/swarm/clusters/observe/observation.ts';
import { findContestedMounts } from '../../../../server/swarm/nodes/impact/contested-mounts.ts';
import type { ClusterChange } from '../../../../server/swarm/nodes/impact/displace.ts';
import { computeImpact } from '../../../../server/swarm/nodes/impact/impact.ts';
import { type HostResources, hasLocalData } from '../../../../server/swarm/nodes/impact/local-data.ts';
import { toImpactService } from '../../../../server/swarm/nodes/impact/state.ts';
import { toDrainEffect } from '../../../../server/swarm/nodes/impact/warnings.ts';

const createNode = (id: string, isManager: boolean) =>
  nodeObservationSchema.parse({
    ID: id,
    Version: { Index: 1 },
    CreatedAt: '',
    UpdatedAt: '',
    Spec: { Role: isManager ? 'manager' : 'worker', Availability: 'active', Labels: { zone: id } },
    Description: { Hostname: id, Resources: { NanoCPUs: 4e9, MemoryBytes: 1e9 } },
    Status: { State: 'ready' },
    ManagerStatus: isManager ? { Reachability: 'reachable' } : null,
  });
const nodes = [createNode('a', false), createNode('b', false), createNode('c', true)];

/** `on` has the node of each task. */
type Deployed = { on: string; template?: object; spec?: object };
type Reported = Record<string, { volumes?: object; paths?: object; images?: object }>;

const toResources = ({ volumes = {}, paths = {}, images = {} }: Reported[string]): HostResources => ({
  volumes: new Map(Object.entries(volumes)),
  paths: new Map(Object.entries(paths)),
  images: new Map(Object.entries(images)),
});

const analyze = async (
  deployed: Record<string, Deployed>,
  reported: Reported = {},
  change: ClusterChange = { kind: 'DRAIN', nodeIds: ['a'] },
) => {
  const services = Object.entries(deployed).map(([name, { template, spec }]) =>
    toImpactService(name, { Name: name, Mode: { Replicated: {} }, TaskTemplate: template, ...spec }),
  );
  const tasks = services.flatMap(({ id, nanoCpus, memoryBytes }) =>
    [...(deployed[id]?.on ?? '')].map((nodeId, index) => ({
      serviceId: id,
      nodeId,
      slot: index + 1,
      state: 'RUNNING',
      nanoCpus,
      memoryBytes,
    })),
  );
  const resources = new Map(Object.entries(reported).map(([id, found]) => [id, toResources(found)]));
  const analysis = await computeImpact({ nodes, services, tasks, resources, unchecked: [] }, change);
  return Object.fromEntries(analysis.services.map((service) => [service.name, service]));
};

const reserving = (cpus: number) => ({ Resources: { Reservations: { NanoCPUs: cpus * 1e9 } } });
const mounting = (mount: object) => ({ ContainerSpec: { Mounts: [{ Target: '/data', ...mount }] } });
const volume = { Type: 'volume', Source: 'data' };
const nfsVolume = { ...volume, VolumeOptions: { DriverConfig: { Options: { type: 'nfs' } } } };

describe('placement', () => {
  it('finds that two services fit one by one, but not together', async () => {
    const full = { on: 'c', template: reserving(4) };
    const [one, two] = [2, 2].map((cpus) => ({ on: 'a', template: reserving(cpus) })) as [Deployed, Deployed];
    const half = { on: 'b', template: reserving(1) };
    expect(await analyze({ full, half, one })).toMatchObject({
      one: { fate: 'INTERRUPTED', likelyNodes: ['b'] },
    });
    const contested = { fate: 'UNPLACEABLE', isCertain: false, reason: expect.stringContaining('together') };
    expect(await analyze({ full, half, one, two })).toMatchObject({ one: contested, two: contested });
  });

  it('knows that a job finishes on a drained node, and stalls on a lost one', async () => {
    const job = { on: 'a', spec: { Mode: { ReplicatedJob: {} } } };
    expect(await analyze({ job })).toEqual({});
    expect(await analyze({ job }, {}, { kind: 'LOSE', nodeIds: ['a'] })).toMatchObject({
      job: { fate: 'UNPLACEABLE', reason: expect.stringContaining('until its node returns') },
    });
  });

  it('does not call a global service degraded that loses one of its nodes', async () => {
    const spec = { Mode: { Global: {} } };
    const services = { everywhere: { on: 'abc', spec }, alone: { on: 'a', spec } };
    for (const kind of ['DRAIN', 'LOSE'] as const)
      expect(await analyze(services, {}, { kind, nodeIds: ['a'] })).toMatchObject({
        everywhere: { fate: 'UNAFFECTED', minRunning: 2, tasksStopping: 1 },
        alone: { fate: 'INTERRUPTED' },
      });
  });

  it('knows host ports and the restart condition none', async () => {
    const spec = { EndpointSpec: { Ports: [{ PublishedPort: 80, PublishMode: 'host' }] } };
    const once = { on: 'ab', template: { RestartPolicy: { Condition: 'none' } } };
    expect(await analyze({ web: { on: 'ab', spec }, proxy: { on: 'c', spec }, once })).toMatchObject({
      web: {
        fate: 'UNPLACEABLE',
        isCertain: true,
        minRunning: 1,
        reason: expect.stringContaining('port 80'),
      },
      once: { fate: 'UNPLACEABLE', reason: expect.stringContaining('restart condition') },
    });
  });

  it('ignores a missing image on a node that the scheduler does not choose', async () => {
    const template = { ContainerSpec: { Image: 'app:1' } };
    const built = { images: { 'app:1': { isFromRegistry: false } } };
    const reported = { a: built, b: built, c: {} };
    const busy = { on: 'c' };
    expect((await analyze({ app: { on: 'a', template }, busy }, reported)).app?.fate).toBe('INTERRUPTED');
    expect((await analyze({ app: { on: 'a', template } }, reported)).app).toMatchObject({
      fate: 'UNPLACEABLE',
      isCertain: false,
      reason: 'the image app:1 is missing on c',
    });
    const pulled = { a: { images: { 'app:1': { isFromRegistry: true } } } };
    expect((await analyze({ app: { on: 'a', template } }, pulled)).app).toMatchObject({
      fate: 'INTERRUPTED',
      unchecked: [],
    });
    expect((await analyze({ app: { on: 'a', template }, busy })).app?.unchecked).toEqual([
      'the image app:1 on b',
    ]);
  });

  it('warns if the order of two services decides whether one gets a node without its folder', async () => {
    const app = { on: 'a', template: mounting({ Type: 'bind', Source: '/conf', ReadOnly: true }) };
    const has = { paths: { '/conf': 'LOCAL' } };
    const reported = { a: has, b: has, c: { paths: { '/conf': 'MISSING' } } };
    const other = { on: 'a' };
    expect((await analyze({ app, other, busy: { on: 'c' } }, reported)).app).toMatchObject({
      fate: 'UNPLACEABLE',
      isCertain: false,
      reason: 'the bind source /conf is missing on c',
    });
    expect((await analyze({ app, other, busy: { on: 'cc' } }, reported)).app?.fate).toBe('INTERRUPTED');
  });

  it.each(['b', 'c'])(
    'assumes that of two equal nodes, %s gets the task if it is unchecked',
    async (silent) => {
      const built = { images: { 'app:1': { isFromRegistry: false } } };
      const reported = { a: built, [silent === 'b' ? 'c' : 'b']: built };
      const app = { on: 'a', template: { ContainerSpec: { Image: 'app:1' } } };
      expect((await analyze({ app }, reported)).app).toMatchObject({
        likelyNodes: [silent],
        unchecked: [`the image app:1 on ${silent}`],
      });
    },
  );

  it('replaces nothing without a quorum', async () => {
    const lost = await analyze({ web: { on: 'ac' } }, {}, { kind: 'LOSE', nodeIds: ['c'] });
    expect(lost.web).toMatchObject({ fate: 'UNPLACEABLE', reason: expect.stringContaining('no quorum') });
  });

  it('follows the update policy in a graceful drain', async () => {
    const startFirst = { on: 'a', spec: { UpdateConfig: { Order: 'start-first', Parallelism: 1 } } };
    const services = {
      startFirst,
      plain: startFirst,
      pair: { on: 'aa' },
      allAtOnce: { on: 'aa', spec: { UpdateConfig: { Parallelism: 0 } } },
      db: { on: 'a', template: mounting(volume) },
    };
    const options = {
      graceful: true,
      plainServiceIds: new Set(['plain']),
      stayingServiceIds: new Set(['db']),
    };
    expect(await analyze(services, {}, { kind: 'DRAIN', nodeIds: ['a'], ...options })).toMatchObject({
      startFirst: { fate: 'UNAFFECTED' },
      plain: { fate: 'INTERRUPTED' },
      pair: { fate: 'DEGRADED', minRunning: 1 },
      allAtOnce: { fate: 'INTERRUPTED' },
      db: { fate: 'INTERRUPTED', tasksMoving: 0, localData: [{ source: 'data' }] },
    });
  });
});

describe('local data', () => {
  it.each([
    ['a named volume', volume, undefined, true],
    ['a writable folder', { Type: 'bind', Source: '/srv/files' }, undefined, true],
    ['a mount without a type', { Source: '/srv/files' }, undefined, true],
    ['a read-only folder', { Type: 'bind', Source: '/srv/files', ReadOnly: true }, undefined, false],
    ['the engine’s socket', { Type: 'bind', Source: '/var/run/docker.sock' }, undefined, false],
    ['an anonymous volume', { Type: 'volume' }, undefined, false],
    ['a volume for each task', { Type: 'volume', Source: 'v-{{.Task.ID}}' }, undefined, false],
    ['tmpfs', { Type: 'tmpfs' }, undefined, false],
    ['an NFS volume', nfsVolume, undefined, false],
    ['a disposable volume', volume, 'True', false],
    ['a volume that is disposable by its target', volume, 'cache, /data', false],
    ['a volume beside a disposable one', volume, 'cache', true],
    ['a volume that is labelled as not disposable', volume, 'false', true],
  ])('classifies %s', (_, mount, label, expected) => {
    const Labels: Record<string, string> = label === undefined ? {} : { 'skep.disposable-volumes': label };
    expect(hasLocalData(toImpactService('id', { Labels, TaskTemplate: mounting(mount) }))).toBe(expected);
  });

  it('trusts the existing volume over the declared one, on both nodes', async () => {
    const [shared, local] = [true, false].map((isShared) => ({ volumes: { data: { isShared } } })) as [
      object,
      object,
    ];
    const getFate = async (mount: object, a: object, others: object) =>
      (await analyze({ db: { on: 'a', template: mounting(mount) } }, { a, b: others, c: others })).db?.fate;
    expect(await getFate(nfsVolume, shared, {})).toBe('INTERRUPTED');
    expect(await getFate(nfsVolume, local, {})).toBe('LEAVES_DATA');
    expect(await getFate(nfsVolume, shared, local)).toBe('LEAVES_DATA');
    expect(await getFate(volume, shared, shared)).toBe('INTERRUPTED');
    expect(await getFate(volume, shared, {})).toBe('LEAVES_DATA');
    const { db } = await analyze({ db: { on: 'a', template: mounting(nfsVolume) } }, { b: {}, c: {} });
    expect(db?.unchecked).toEqual([expect.stringContaining('the volume data')]);
  });

  it('is left when a label moves to another node', async () => {
    const template = { ...mounting(volume), Placement: { Constraints: ['node.labels.zone==a'] } };
    const relabelled = [
      { ...createNode('a', false), labels: { zone: 'b' } },
      { ...createNode('b', false), labels: { zone: 'a' } },
    ];
    const found = await analyze(
      { db: { on: 'a', template }, web: { on: 'a' } },
      {},
      { kind: 'UPDATE_NODES', nodes: relabelled },
    );
    expect(Object.values(found)).toMatchObject([{ name: 'db', fate: 'LEAVES_DATA', likelyNodes: ['b'] }]);
  });

  it('is not left by a service that cannot start elsewhere', async () => {
    const template = {
      ...mounting({ ...volume, Source: 'v{{.Task.Slot}}' }),
      Placement: { Constraints: ['node.ID==a'] },
    };
    expect((await analyze({ db: { on: 'a', template } })).db).toMatchObject({
      fate: 'UNPLACEABLE',
      isTied: true,
      localData: [{ source: 'v1', hostname: 'a' }],
    });
  });
});

describe('shared storage', () => {
  const graceful = { kind: 'DRAIN', nodeIds: ['a'], graceful: true } as const;
  const reported = { a: {}, b: {}, c: {} };
  const startFirst = { UpdateConfig: { Order: 'start-first', Parallelism: 1 } };
  const formatWarnings = async (db: Deployed, droppedData: AnonymousData[] = []): Promise<string> => {
    const services = Object.values(await analyze({ db }, reported, graceful)).map((service) => ({
      ...service,
      droppedData,
    }));
    const quorum = { before: getCurrentQuorum(nodes), after: getCurrentQuorum(nodes) };
    return JSON.stringify(toDrainEffect({ services, quorum, unchecked: [] }, graceful).warnings);
  };

  it('recommends start-first only if the volume is read-only', async () => {
    expect(await formatWarnings({ on: 'a', template: mounting(nfsVolume) })).not.toContain('start-first');
    const template = mounting({ ...nfsVolume, ReadOnly: true });
    expect(await formatWarnings({ on: 'a', template })).toContain('--update-order start-first');
  });

  it('does not recommend start-first for a service that loses anonymous data', async () => {
    const data = { kind: 'VOLUME', source: 'f00', nodeId: 'a', hostname: 'a', path: '/d' } as const;
    const warnings = await formatWarnings({ on: 'a' }, [data]);
    expect(warnings).toContain('ANONYMOUS_DATA');
    expect(warnings).not.toContain('start-first');
  });

  it('warns of two writers only for a single replica that would overlap on one volume', async () => {
    const db = { on: 'a', template: mounting(nfsVolume), spec: startFirst };
    expect(await formatWarnings(db)).toContain('TWO_WRITERS');
    const allowed = { ...startFirst, Labels: { 'skep.concurrent-writers': '/data' } };
    for (const harmless of [{ on: 'ab' }, { spec: {} }, { spec: allowed }, { template: mounting(volume) }])
      expect(await formatWarnings({ ...db, ...harmless })).not.toContain('TWO_WRITERS');
  });

  it.each([
    ['SHARED', 'INTERRUPTED'],
    ['LOCAL', 'LEAVES_DATA'],
    ['MISSING', 'UNPLACEABLE'],
  ])('assesses a volume that is bound to a folder which is %s on the other nodes', async (state, fate) => {
    const Options = { type: 'none', o: 'bind', device: '/mnt/nfs/app' };
    const db = { on: 'a', template: mounting({ ...volume, VolumeOptions: { DriverConfig: { Options } } }) };
    const other = { paths: { [Options.device]: state } };
    const impacts = await analyze(
      { db },
      { a: { volumes: { data: { isShared: true } } }, b: other, c: other },
    );
    expect(impacts).toMatchObject({ db: { fate, unchecked: [] } });
    expect(JSON.stringify(impacts)).not.toContain(Options.device);
  });

  it('lists a cluster volume as unchecked', async () => {
    const db = { on: 'a', template: mounting({ Type: 'cluster', Source: 'csi' }), spec: startFirst };
    expect(await analyze({ db }, reported, graceful)).toMatchObject({
      db: { isCertain: false, unchecked: ['where the cluster volume csi is available'] },
    });
  });
});

describe('scaling up', () => {
  const local = mounting(volume);
  it.each<[string, string, number, object, boolean]>([
    ['more replicas than nodes', 'a', 4, local, true],
    ['a node for each replica', 'a', 3, local, false],
    ['replicas that each had their own volume', 'abc', 4, local, true],
    ['replicas that already share a volume', 'aabc', 5, local, false],
    ['a constraint to one node', 'a', 2, { ...local, Placement: { Constraints: ['node.id==a'] } }, true],
    ['a limit of one replica per node', 'a', 4, { ...local, Placement: { MaxReplicas: 1 } }, false],
    ['a volume for each slot', 'a', 4, mounting({ ...volume, Source: 'v{{.Task.Slot}}' }), false],
    ['a read-only volume', 'a', 4, mounting({ ...volume, ReadOnly: true }), false],
    ['a second replica on NFS', 'a', 2, mounting(nfsVolume), true],
    ['further replicas on NFS', 'ab', 4, mounting(nfsVolume), false],
  ])('checks for a second writer with %s', (_, on, replicas, TaskTemplate, expected) => {
    const placement = { nodes, tasks: [...on].map((nodeId) => ({ nodeId })), resources: new Map() };
    expect(findContestedMounts(placement, toImpactService('db', { TaskTemplate }), replicas).length > 0).toBe(
      expected,
    );
  });
});
