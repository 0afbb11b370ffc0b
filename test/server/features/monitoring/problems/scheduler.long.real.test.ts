// The rules of placement against the engine's own scheduler: random services, and the counts in its errors. Repeat a run with
// SKEP_TEST_SEED.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findRealEngineBlocker } from '../../../../../lab/machines.ts';
import { nodeObservationSchema } from '../../../../../server/swarm/clusters/observe/observation.ts';
import { engineServiceSchema } from '../../../../../server/swarm/services/swarm-service.ts';
import { computeCapacities, findRefusals } from '../../../../../server/swarm/tasks/placement.ts';
import { getHostPorts, getTaskRequirements } from '../../../../../server/swarm/tasks/task-requirements.ts';
import { engineTaskSchema, type Task } from '../../../../../server/swarm/tasks/tasks.ts';
import { callDocker, changeNode } from '../../../../support/docker.ts';
import { engines } from '../../../../support/engines.ts';
import { createRandom } from '../../../../support/random.ts';
import { ignoreSigtermCommand } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

const count = 200;
const engineTexts = {
  AVAILABILITY: /(\d+) nodes? not available for new tasks/,
  RESOURCES: /insufficient resources on (\d+) nodes?/,
  PLUGIN: /missing plugin on (\d+) nodes?/,
  CONSTRAINT: /scheduling constraints not satisfied on (\d+) nodes?/,
  PLATFORM: /unsupported platform on (\d+) nodes?/,
  HOST_PORT: /host-mode port already in use on (\d+) nodes?/,
  // Without a number.
  MAX_REPLICAS: /max replicas per node limit exceed/,
} as const;

const countEngineReasons = (error: string): object =>
  Object.fromEntries(
    Object.entries(engineTexts).flatMap(([rule, text]) => {
      const found = text.exec(error);
      return found ? [[rule, Number(found[1] ?? 0)]] : [];
    }),
  );

describe.runIf(findRealEngineBlocker() === null)('placement, on real engines', () => {
  const random = createRandom();
  let system: System;
  let cluster: string;

  beforeAll(async () => {
    const version = engines.kind === 'real' ? engines.version : 'newest';
    system = await startSystem({ engines: { kind: 'real', version }, hosts: 3 });
    for (const { host } of system.members) await host.importImage?.();
    cluster = await system.formSwarm();
  });
  afterAll(() => system?.stop());

  it(`explains each waiting task of ${count} random services as the engine does, seed ${random.seed}`, async () => {
    const { host: manager } = system.members[0] ?? expect.fail();
    const nodes = () => callDocker<{ ID: string }[]>(manager, 'GET', '/nodes');
    const [first, second, third] = (await nodes()).map(({ ID }) => ID) as [string, string, string];
    await changeNode(manager, first, () => ({ Labels: { disk: 'ssd', zone: 'a' } }));
    await changeNode(manager, second, () => ({ Labels: { disk: 'SSD', zone: 'b' } }));

    const sometimes = <T>(share: number, value: () => T): T | undefined =>
      random.next() < share ? value() : undefined;
    const constraints = [
      'node.labels.disk==ssd',
      'node.labels.disk != ssd',
      'node.labels.zone==b',
      'node.role==manager',
      'node.role!=manager',
      `node.id==${third}`,
      'node.ip!=10.0.0.0/8',
      'node.platform.arch==amd64',
      'node.unknown!=x',
    ];
    const create = (index: number): Promise<unknown> =>
      callDocker(manager, 'POST', '/services/create', {
        Name: `s${index}`,
        TaskTemplate: {
          ContainerSpec: { Image: 'bb:1', Command: ignoreSigtermCommand, StopGracePeriod: 1 },
          // All that the nodes have is soon reserved: few containers run, and most tasks wait.
          Resources: {
            Reservations: {
              NanoCPUs: random.pick([3e8, 6e8, 1e9, 5e11]),
              MemoryBytes: sometimes(0.3, () => random.pick([5e7, 1e13])),
            },
          },
          Placement: {
            Constraints: sometimes(0.6, () => [random.pick(constraints), random.pick(constraints)]),
            Platforms: sometimes(0.3, () => [
              random.pick([
                { Architecture: 'arm64', OS: 'linux' },
                { OS: 'linux' },
                { Architecture: 'amd64' },
              ]),
            ]),
            MaxReplicas: sometimes(0.2, () => 1),
          },
          LogDriver: sometimes(0.1, () => ({ Name: 'nosuch' })),
        },
        Mode: { Replicated: { Replicas: random.pick([1, 1, 2]) } },
        EndpointSpec: {
          Mode: 'dnsrr',
          Ports: sometimes(0.2, () => [
            { PublishMode: 'host', TargetPort: 80, PublishedPort: random.pick([8081, 8082]) },
          ]),
        },
      });
    for (let index = 0; index < count; index += 1) await create(index);

    const tasks = async (): Promise<Task[]> =>
      (await callDocker<unknown[]>(manager, 'GET', '/tasks')).map((task) => engineTaskSchema.parse(task));
    const isSettled = ({ state, error }: Task): boolean =>
      state === 'RUNNING' || (state === 'PENDING' && error !== null);
    await until(async () => (await tasks()).every(isSettled), 'each task runs or waits', 60_000);
    // The scheduler looks at waiting tasks again when a node changes: then all of them with what runs now.
    await changeNode(manager, third, () => ({ Availability: 'pause' }));

    const query =
      'query($cluster: ID!, $after: String) { services(cluster: $cluster, first: 100, after: $after) { pageInfo { hasNextPage endCursor } edges { node { name tasks { id state error cause { excludedNodes { refusals { rule } } } } } } } }';
    const explained = async (): Promise<any[]> => {
      const found: any[] = [];
      for (let after: string | null = null, isMore = true; isMore;) {
        const { services }: any = await system.graphql(query, { cluster, after });
        found.push(...services.edges.flatMap(({ node }: any) => node.tasks));
        after = services.pageInfo.endCursor;
        isMore = services.pageInfo.hasNextPage;
      }
      return found.filter(({ state }) => state === 'PENDING');
    };
    const countSkepReasons = ({ cause }: any): object => {
      const counts: Record<string, number> = {};
      for (const { refusals } of cause?.excludedNodes ?? []) {
        const { rule } = refusals[0];
        counts[rule] = rule === 'MAX_REPLICAS' ? 0 : (counts[rule] ?? 0) + 1;
      }
      return counts;
    };
    let differing: object[] = [];
    const waiting = await until(
      async () => {
        const pending = await explained();
        differing = pending
          .map((task) => ({ engine: countEngineReasons(task.error ?? ''), skep: countSkepReasons(task) }))
          .filter(
            ({ engine, skep }) =>
              JSON.stringify(Object.entries(engine).sort()) !== JSON.stringify(Object.entries(skep).sort()),
          );
        return differing.length === 0 && pending.length > 0 ? pending : null;
      },
      'Skep and the engine agree',
      30_000,
    ).catch((error: unknown) => {
      expect(differing).toEqual([]);
      throw error;
    });
    expect(waiting.length).toBeGreaterThan(count / 2);

    const services = (await callDocker<object[]>(manager, 'GET', '/services')).map((service) =>
      engineServiceSchema.parse(service),
    );
    const known = services.map(({ id, name, ports }) => ({ id, name, hostPorts: getHostPorts(ports) }));
    const all = await tasks();
    const placed = all.map((task) => ({ ...task, ...getTaskRequirements(task.spec, []) }));
    const running = all.filter(({ state }) => state === 'RUNNING');
    expect(running.length).toBeGreaterThan(2);
    await changeNode(manager, third, () => ({ Availability: 'active' }));
    const observedNodes = (await nodes()).map((node) => nodeObservationSchema.parse(node));
    for (const task of running) {
      const rooms = computeCapacities(
        observedNodes,
        known,
        placed.filter(({ id }) => id !== task.id),
      );
      const room = rooms.find(({ node }) => node.id === task.nodeId) ?? expect.fail();
      const ports = known.find(({ id }) => id === task.serviceId)?.hostPorts ?? [];
      const needs = { ...getTaskRequirements(task.spec, []), hostPorts: ports };
      expect(findRefusals(needs, task.serviceId, room)).toEqual([]);
    }
  });
});
