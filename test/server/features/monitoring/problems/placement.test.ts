// The scheduler's rules, on nodes and tasks as engines list them; real.test.ts compares them with the engine's own counts.

import { expect, it } from 'vitest';
import { toStackExplanation } from '../../../../../server/features/monitoring/problems/stack-view.ts';
import { nextStep } from '../../../../../server/platform/next-step.ts';
import { chain } from '../../../../../server/platform/steps/command.ts';
import { skep } from '../../../../../server/platform/steps/skep.ts';
import {
  type NodeObservation,
  nodeObservationSchema,
} from '../../../../../server/swarm/clusters/observe/observation.ts';
import {
  computePlacement,
  explainUnschedulable,
  formatExclusionReasons,
} from '../../../../../server/swarm/nodes/explain-placement.ts';
import { suggestPlacementStep, suggestStopFirst } from '../../../../../server/swarm/nodes/placement-step.ts';
import {
  computeCapacities,
  findRefusals,
  type PlacedTask,
} from '../../../../../server/swarm/tasks/placement.ts';
import { getHostPorts, getTaskRequirements } from '../../../../../server/swarm/tasks/task-requirements.ts';

/** As GET /nodes of engine 28.5 has it, as far as the scheduler looks at it. */
const node = (name: string, more: { spec?: object; description?: object; status?: object } = {}) =>
  nodeObservationSchema.parse({
    ID: name,
    Version: { Index: 1 },
    CreatedAt: '2026-12-01T00:00:00Z',
    UpdatedAt: '2026-12-01T00:00:00Z',
    Spec: { Labels: {}, Role: 'worker', Availability: 'active', ...more.spec },
    Description: {
      Hostname: name,
      Platform: { Architecture: 'x86_64', OS: 'linux' },
      Resources: { NanoCPUs: 2e9, MemoryBytes: 2 ** 31 },
      Engine: {
        EngineVersion: '28.5.2',
        Plugins: [
          { Type: 'Log', Name: 'json-file' },
          { Type: 'Volume', Name: 'local' },
          { Type: 'Volume', Name: 'rexray:latest' },
        ],
      },
      ...more.description,
    },
    Status: { State: 'ready', Addr: '10.1.2.3', ...more.status },
  });

const task = (nodeId: string, more: Partial<PlacedTask> = {}): PlacedTask => ({
  serviceId: 'web',
  nodeId,
  state: 'RUNNING',
  nanoCpus: 0,
  memoryBytes: 0,
  ...more,
});
const web = { id: 'web', name: 'web', hostPorts: ['8080/tcp'] };
const textsOf = (spec: object, one: NodeObservation, tasks: PlacedTask[] = [], ports: string[] = []) => {
  const [room] = computeCapacities([one], [web], tasks);
  const needs = { ...getTaskRequirements(spec as never, []), hostPorts: ports };
  return room ? findRefusals(needs, 'web', room).map(({ rule, detail }) => `${rule}: ${detail}`) : [];
};
const constraint = (...Constraints: string[]) => ({ Placement: { Constraints } });

it.each([
  ['nothing asked', {}, node('a'), []],
  ['a drained node', {}, node('a', { spec: { Availability: 'drain' } }), ['AVAILABILITY: is drained']],
  ['a paused node', {}, node('a', { spec: { Availability: 'pause' } }), ['AVAILABILITY: is paused']],
  ['a node that is down', {}, node('a', { status: { State: 'down' } }), ['AVAILABILITY: is down']],
  ['a label that is missing', constraint('node.labels.disk==ssd'), node('a'), ['CONSTRAINT: lacks disk=ssd']],
  [
    'a label in other case',
    constraint('node.labels.disk==SSD'),
    node('a', { spec: { Labels: { disk: 'ssd' } } }),
    [],
  ],
  ['a missing label differs', constraint('node.labels.disk != ssd'), node('a'), []],
  ['a role', constraint('node.role==manager'), node('a'), ['CONSTRAINT: is not a manager']],
  ['its subnet', constraint('node.ip==10.0.0.0/8'), node('a'), []],
  [
    'another subnet',
    constraint('node.ip==10.2.0.0/16'),
    node('a'),
    ['CONSTRAINT: does not match node.ip==10.2.0.0/16'],
  ],
  ['an address that is none', constraint('node.ip!=x'), node('a'), ['CONSTRAINT: does not match node.ip!=x']],
  ['an unknown key', constraint('node.disk!=ssd'), node('a'), ['CONSTRAINT: does not match node.disk!=ssd']],
  ['amd64 is x86_64', { Placement: { Platforms: [{ Architecture: 'amd64', OS: 'linux' }] } }, node('a'), []],
  [
    'another processor',
    { Placement: { Platforms: [{ Architecture: 'arm64', OS: 'linux' }] } },
    node('a'),
    ['PLATFORM: is linux/amd64, which the image does not support'],
  ],
  ['a log driver', { LogDriver: { Name: 'gelf' } }, node('a'), ['PLUGIN: lacks the plugin gelf']],
  [
    'a volume driver with a tag',
    { ContainerSpec: { Mounts: [{ Type: 'volume', VolumeOptions: { DriverConfig: { Name: 'rexray' } } }] } },
    node('a'),
    [],
  ],
])('%s', (_, spec, one, refusals) => {
  expect(textsOf(spec, one)).toEqual(refusals);
});

it('names the node of a constraint on its id', () => {
  const [home, other] = [{ ...node('a'), hostname: 'db-1' }, node('b')];
  const needs = getTaskRequirements(constraint(`node.ID==${home.id}`) as never, []);
  const { excluded } = computePlacement(needs, 'web', computeCapacities([home, other], [web], []));
  expect(excluded).toMatchObject([{ id: other.id, refusals: [{ text: 'is not db-1' }] }]);
});

it('reports how much of a resource is missing, and counts the reservations of tasks that are still stopping', () => {
  const reserved = { Resources: { Reservations: { NanoCPUs: 1.5e9, MemoryBytes: 2 ** 30 } } };
  expect(textsOf(reserved, node('a'))).toEqual([]);
  const others = [task('a', { nanoCpus: 1e9 }), task('a', { memoryBytes: 1.5 * 2 ** 30, isEnding: true })];
  expect(textsOf(reserved, node('a'), others)).toEqual([
    'RESOURCES: has 1 CPU unreserved, 0.5 CPUs too few',
    'RESOURCES: has 512 MiB of memory unreserved, 512 MiB of memory too little',
  ]);
  expect(textsOf(reserved, node('a'), [task('a', { nanoCpus: 1e9, state: 'FAILED' })])).toEqual([]);
  const gpu = (Value: number) => [{ DiscreteResourceSpec: { Kind: 'gpu', Value } }];
  const template = { Resources: { Reservations: { GenericResources: gpu(2) } } };
  const withGpu = node('a', { description: { Resources: { GenericResources: gpu(1) } } });
  expect(textsOf(template, withGpu)).toEqual(['RESOURCES: has 1 gpu unreserved, 1 gpu too few']);
});

it('names what occupies a port of the node, and counts replicas that stay', () => {
  expect(textsOf({}, node('a'), [task('a')], ['8080/tcp'])).toEqual([
    'HOST_PORT: has port 8080/tcp in use by web',
  ]);
  expect(textsOf({}, node('a'), [task('a')], ['8080/udp'])).toEqual([]);
  const ports = [
    { published: 80, protocol: 'tcp', mode: 'host' },
    { published: 81, protocol: 'tcp', mode: 'ingress' },
  ];
  expect(getHostPorts(ports)).toEqual(['80/tcp']);
  const one = { Placement: { MaxReplicas: 1 } };
  expect(textsOf(one, node('a'), [task('a')])).toEqual(['MAX_REPLICAS: has 1 replica, its maximum']);
  expect(textsOf(one, node('a'), [task('a', { isEnding: true })])).toEqual([]);
});

it('suggests a missing label for the node on which the service ran last', () => {
  const needs = getTaskRequirements(constraint('node.labels.disk==ssd') as never, []);
  const placement = computePlacement(needs, 'web', computeCapacities([node('a'), node('b')], [web], []));
  expect(suggestPlacementStep(placement, { cluster: 'c', service: 'web' }, [], 'b').command).toBe(
    'skep node update --label-add disk=ssd b',
  );
});

it('brings back the node on which the service ran last, before it labels another', () => {
  const needs = getTaskRequirements(constraint('node.labels.disk==ssd') as never, []);
  const down = node('b', { spec: { Labels: { disk: 'ssd' } }, status: { State: 'down' } });
  const placement = computePlacement(needs, 'web', computeCapacities([node('a'), down], [web], []));
  expect(suggestPlacementStep(placement, { cluster: 'c', service: 'web' }, [], 'b').text).toMatch(
    /^Bring b back first/,
  );
});

it('tells a team to correct a mount in its stack file', () => {
  const next = nextStep('Correct it', skep.updateService('shop_web', { mount: 'MOUNT' }));
  expect(toStackExplanation({ cause: 'a mount is wrong', next }, [], () => null).next).toEqual(
    nextStep('Correct it in the stack file, and deploy it'),
  );
});

it('tells a team whom to ask for a change of a node, without its command', () => {
  const next = nextStep('Add the label', skep.labelNodes('disk', 'ssd', ['b']));
  expect(toStackExplanation({ cause: 'no node fits', next }, [], () => null).next).toEqual({
    ...nextStep('Add the label'),
    ask: 'an operator of the cluster',
  });
});

it('tells a team to ask an owner if the step also changes a service with host access', () => {
  const next = nextStep(
    'Move it back',
    chain(skep.labelNodes('a', 'b', ['w1']), skep.addConstraint('shop_app', 'node.labels.a==b')),
  );
  expect(toStackExplanation({ cause: 'it moved', next }, [], () => 'service:privileged').next.ask).toBe(
    'an owner',
  );
});

it('names the next step: a command that works verbatim', () => {
  const stepOf = (spec: object, nodes: NodeObservation[], tasks: PlacedTask[] = [], ports: string[] = []) => {
    const needs = { ...getTaskRequirements(spec as never, []), hostPorts: ports };
    const placement = computePlacement(needs, 'web', computeCapacities(nodes, [web], tasks));
    const of = { cluster: 'c', service: 'web' };
    return [suggestPlacementStep(placement, of), suggestStopFirst(placement, of)].map(
      (step) => step?.command ?? null,
    );
  };
  const reserved = { Resources: { Reservations: { MemoryBytes: 2 ** 40 } } };
  expect(stepOf(reserved, [node('a'), node('b')], [task('a', { memoryBytes: 2 ** 30 })])).toEqual([
    'skep service update --reserve-memory 2048m web',
    null,
  ]);
  // https://github.com/moby/moby/issues/36934
  expect(stepOf({}, [node('a')], [task('a')], ['8080/tcp'])).toEqual([
    'skep service scale web=1',
    'skep service update --update-order stop-first --force web',
  ]);
  const down = node('a', { status: { State: 'down' } });
  expect(stepOf({}, [down], [task('a')], ['8080/tcp'])).toEqual(['skep problems', null]);
  // A service is not made smaller because a node is down.
  expect(stepOf({}, [down, node('b')], [task('b')], ['8080/tcp'])[0]).toBe('skep problems');
  expect(stepOf({}, [node('a')])).toEqual(['skep service update --force web', null]);
});

it('says that a constraint excludes a node by its name', () => {
  const needs = getTaskRequirements(constraint('node.hostname!=a') as never, []);
  const placement = computePlacement(needs, null, computeCapacities([node('a')], [], []));
  expect(formatExclusionReasons(placement, true)).toBe('1 is excluded by a constraint (a)');
  expect(explainUnschedulable(placement)?.text).toBe('no node can run it: a is excluded by a constraint');
});

it('summarizes in one sentence, attributing each node to the first rule that excludes it', () => {
  const nodes = [
    ...['a', 'b', 'c', 'd'].map((name) => node(name)),
    ...['e', 'f'].map((name) => node(name, { spec: { Availability: 'drain' } })),
    node('g', { spec: { Labels: { disk: 'ssd' } }, status: { State: 'down' } }),
  ];
  const needs = getTaskRequirements(constraint('node.labels.disk==ssd') as never, []);
  const placement = computePlacement(needs, null, computeCapacities(nodes, [], []));
  expect(explainUnschedulable(placement)?.text).toBe(
    'none of the 7 nodes can run it: 4 lack disk=ssd, 2 are drained, 1 is down',
  );
  expect(formatExclusionReasons(placement, true)).toBe(
    '4 lack disk=ssd (a, b, c and 1 more), 2 are drained (e, f), 1 is down (g)',
  );
  expect(placement).toMatchObject({ nodes: 7, room: 0 });
  const one = computePlacement(needs, null, computeCapacities(nodes.slice(4, 5), [], []));
  expect(explainUnschedulable(one)?.text).toBe('no node can run it: e is drained and lacks disk=ssd');
  expect(
    explainUnschedulable(
      computePlacement(getTaskRequirements({}, []), null, computeCapacities(nodes, [], [])),
    ),
  ).toBeNull();
});

const placeOn = (nodes: NodeObservation[], ...constraints: string[]) =>
  computePlacement(
    getTaskRequirements(constraint(...constraints) as never, []),
    'web',
    computeCapacities(nodes, [], []),
  );
const webRef = { cluster: 'c', service: 'web' };
const drainedSpec = { spec: { Availability: 'drain' } };

it('suggests activating the node that ran the task last, by its id if another node has its hostname', () => {
  const old = node('db', { status: { State: 'down' } });
  const namesake = node('new', { ...drainedSpec, description: { Hostname: 'db' } });
  const placement = placeOn([node('other', drainedSpec), old, namesake]);
  expect(suggestPlacementStep(placement, webRef, [], 'new').command).toBe(
    'skep node update --availability active new',
  );
});

it.each([
  [{}, '', 'skep service update --constraint-rm node.hostname==old --constraint-add node.hostname==a web'],
  [drainedSpec, ' and is drained', 'skep node update --availability active a'],
  [{ status: { State: 'down' } }, ' and is down', 'skep problems'],
])(
  'suggests the new hostname only if the renamed node can then run the task: %j',
  (state, obstacle, command) => {
    const constraints = ['node.hostname==old'];
    const renamed = {
      nodeId: 'a',
      oldHostname: 'old',
      hostname: 'a',
      constraint: 'node.hostname==old',
      constraints,
    };
    const placement = { ...placeOn([node('a', state), node('b')], ...constraints), renamed };
    expect(explainUnschedulable(placement)?.text).toBe(`no node can run it: old is now called a${obstacle}`);
    expect(suggestPlacementStep(placement, webRef).command).toBe(command);
  },
);
