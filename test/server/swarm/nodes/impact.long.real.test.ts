// Compares the predicted impact of a drain with what real engines do, in seeded random cases. `npm run test:impact`
// runs it.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../lab/host.ts';
import { at } from '../../../support/at.ts';
import { callDocker } from '../../../support/docker.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createRandom, type Random, testSeed } from '../../../support/random.ts';
import { createService, type EngineTask, listTasks, removeServices } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

const caseCount = 50;
/** Nothing listens there, so a pull fails at once and never leaves the host. */
const registry = 'localhost:5999';
const fates = ['UNAFFECTED', 'DEGRADED', 'INTERRUPTED', 'UNPLACEABLE', 'LEAVES_DATA'];
const isSafe = (fate: string): boolean => fate === 'UNAFFECTED' || fate === 'DEGRADED';

type Task = EngineTask & { Status: { Err?: string } };
type Prediction = { name: string; fate: string; isCertain: boolean; minRunning: number; unchecked: string[] };
type Recipe = {
  options: Omit<Parameters<typeof createService>[1], 'name'>;
  /** Whether a task that starts on another node lacks its data. */
  hasData?: boolean;
  isDisposable?: boolean;
  /** Runs on every host before the service is created. */
  prepare?(host: LabHost): Promise<unknown>;
  /** Runs on some of the hosts that have no task of the service. */
  takeAway?(host: LabHost): Promise<unknown>;
};

const tagImage = (host: LabHost, name: string) =>
  callDocker(host, 'POST', `/images/bb:1/tag?repo=${registry}/${name}&tag=1`);
const withMount = (mount: object) => ({ container: { Mounts: [{ Target: '/data', ...mount }] } });
const reserving = (cpus: number) => ({
  template: { Resources: { Reservations: { NanoCPUs: Math.round(cpus * 1e9) } } },
});
const placing = (Placement: object) => ({ template: { Placement } });

const createRecipes = (name: string, random: Random, cpus: number): Record<string, Recipe> => {
  // Lab hosts share their root folder, but each has its own /tmp.
  const folder = `/tmp/${name}`;
  const nfs = {
    DriverConfig: { Name: 'local', Options: { type: 'nfs', o: 'addr=127.0.0.1', device: ':/x' } },
  };
  const port = {
    Protocol: 'tcp',
    TargetPort: 80,
    PublishedPort: 8000 + random.below(2),
    PublishMode: 'host',
  };
  return {
    plain: { options: {} },
    global: { options: { mode: { Global: {} }, ...withMount({ Type: 'volume', Source: name }) } },
    zone: { options: placing({ Constraints: [`node.labels.zone${random.pick(['==', '!='])}a`] }) },
    spread: { options: placing({ Preferences: [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }] }) },
    limited: { options: placing({ MaxReplicas: 1 + random.below(2) }) },
    small: { options: reserving(cpus * random.pick([0.2, 0.3])) },
    large: { options: reserving(cpus * random.pick([0.4, 0.6])) },
    port: { options: { endpoint: { Mode: 'dnsrr', Ports: [port] } } },
    once: { options: { template: { RestartPolicy: { Condition: 'none' } } } },
    scratch: { options: withMount({ Type: random.pick(['tmpfs', 'volume']) }) },
    cache: { options: withMount({ Type: 'volume', Source: name }), isDisposable: true },
    volume: {
      options: withMount({ Type: 'volume', Source: random.pick([name, `${name}-{{.Task.Slot}}`]) }),
      hasData: true,
    },
    // Docker uses an existing volume whatever options the service declares.
    shadowed: {
      options: withMount({ Type: 'volume', Source: name, VolumeOptions: nfs }),
      hasData: true,
      prepare: (host) => callDocker(host, 'POST', '/volumes/create', { Name: name }),
    },
    folder: {
      options: withMount({ Type: 'bind', Source: folder, ReadOnly: true }),
      prepare: async (host) => host.exec?.(['mkdir', '-p', folder]),
      takeAway: async (host) => host.exec?.(['rmdir', folder]),
    },
    image: {
      options: { container: { Image: `${registry}/${name}:1` } },
      prepare: (host) => tagImage(host, name),
      takeAway: (host) => callDocker(host, 'DELETE', `/images/${registry}/${name}:1`),
    },
  };
};
/** Kinds that are listed several times are more frequent. */
const kinds =
  'plain plain global zone zone spread limited limited small small small large large port port once scratch cache volume shadowed folder folder folder image image image'.split(
    ' ',
  );

describe.skipIf(engines.kind !== 'real')(
  `the predicted impact of a drain (${enginesLabel}, seed ${testSeed})`,
  () => {
    let system: System;
    let perform: Perform;
    let cluster: string;
    let manager: LabHost;
    let nodes: { id: string; host: LabHost }[];
    let cpus: number;
    const results: { isSafe: boolean; isPredictedSafe: boolean }[] = [];

    beforeAll(async () => {
      system = await startSystem({ engines, hosts: 4 });
      perform = createPerform(system.server.url, system.server.adminKey);
      for (const { host } of system.members) await host.importImage?.().then(() => tagImage(host, 'base'));
      cluster = await system.formSwarm();
      manager = at(system.members, 0).host;
      const listed = await createEngineApi(manager).nodes();
      nodes = system.members.map(({ host }) => ({ id: listed[host.hostname].ID, host }));
      cpus = listed[manager.hostname].Description.Resources.NanoCPUs / 1e9;
      const inZone = [at(nodes, 1).id, at(nodes, 2).id];
      await perform('updateNodeLabels', { cluster, nodes: inZone, set: [{ key: 'zone', value: 'a' }] });
    }, 600_000);
    afterAll(() => system?.stop());

    const isRunning = ({ Status }: Task): boolean => Status.State === 'running';
    const isStuck = ({ Status }: Task): boolean =>
      ['rejected', 'failed'].includes(Status.State) || (Status.State === 'pending' && Boolean(Status.Err));
    const readTasks = (): Promise<Task[]> => listTasks(manager);

    const deploy = async (index: number, random: Random) => {
      const services = [];
      // In every fifth case, services compete for the free CPUs.
      const isCrowded = index % 5 === 4;
      for (let count = (isCrowded ? 3 : 2) + random.below(2); services.length < count; ) {
        const kind = random.pick(isCrowded ? ['small', 'large'] : kinds);
        const name: string = `c${index}-${services.length}-${kind}`;
        const recipe = createRecipes(name, random, cpus)[kind] as Recipe;
        await Promise.all(nodes.map(({ host }) => recipe.prepare?.(host)));
        const replicas = random.pick([1, 2, 2, 2, 2, 3, 3]);
        const container = { Image: `${registry}/base:1`, StopGracePeriod: 1e8, ...recipe.options.container };
        const id = await createService(manager, { name, replicas, ...recipe.options, container });
        if (recipe.isDisposable)
          await perform('updateService', {
            cluster,
            service: id,
            labels: [{ key: 'skep.disposable-volumes', value: 'true' }],
          });
        services.push({
          id,
          name,
          recipe,
          isGlobal: kind === 'global',
          size: kind === 'global' ? nodes.length : replicas,
        });
      }
      const expected = services.reduce((sum, { size }) => sum + size, 0);
      const tasks = await until(
        async () => {
          const all = await readTasks();
          return all.length === expected && all.every((task) => isRunning(task) || isStuck(task))
            ? all.filter(isRunning)
            : null;
        },
        'the services have started',
        120_000,
      );
      for (const { id, recipe } of services)
        for (const node of nodes)
          if (
            random.below(2) === 0 &&
            !tasks.some(({ ServiceID, NodeID }) => ServiceID === id && NodeID === node.id)
          )
            await recipe.takeAway?.(node.host);
      return { services, tasks };
    };

    it.each(Array.from({ length: caseCount }, (_, index) => index))(
      'is right in case %i',
      { timeout: 400_000 },
      async (index) => {
        const random = createRandom(testSeed * 1_000 + index);
        await removeServices(manager);
        await until(async () => (await readTasks()).length === 0, 'no task is left', 120_000);
        await perform('setNodeAvailability', {
          cluster,
          nodes: nodes.map(({ id }) => id),
          availability: 'ACTIVE',
        });
        const { services, tasks: before } = await deploy(index, random);
        const busy = nodes.slice(1).filter(({ id }) => before.some(({ NodeID }) => NodeID === id));
        const drained = [
          ...new Set(Array.from({ length: random.pick([1, 1, 1, 1, 2]) }, () => random.pick(busy).id)),
        ];

        const { setNodeAvailability: operation } = await system.graphql(
          'mutation($input: SetNodeAvailabilityInput!) { setNodeAvailability(input: $input) { state impact { services { name fate isCertain minRunning unchecked } } } }',
          { input: { cluster, nodes: drained, availability: 'DRAIN', waitSeconds: 60 } },
        );
        expect(operation.state).toBe('SUCCEEDED');
        const isDrained = ({ NodeID }: Task): boolean => drained.includes(NodeID ?? '');
        const oldIds = new Set(before.map(({ ID }) => ID));
        /** Docker creates a replacement in the same write in which it stops a task. */
        const listReplacements = (all: readonly Task[], { ServiceID, Slot }: Task): Task[] =>
          all.filter(
            (task) =>
              task.ServiceID === ServiceID &&
              Slot &&
              task.Slot === Slot &&
              !oldIds.has(task.ID) &&
              !isDrained(task),
          );
        const after = await until(
          async () => {
            const all = await readTasks();
            if (all.some((task) => isDrained(task) && (isRunning(task) || task.DesiredState !== 'shutdown')))
              return null;
            const isSettled = (task: Task): boolean => {
              const replacements = listReplacements(all, task);
              return (
                replacements.length === 0 || replacements.some((next) => isRunning(next) || isStuck(next))
              );
            };
            return before.filter(isDrained).every(isSettled) ? all : null;
          },
          'each stopped task has a replacement that runs or cannot',
          120_000,
        );

        const predictions: Prediction[] = operation.impact.services;
        const compared = services.map(({ id, name, recipe, isGlobal }) => {
          const own = before.filter(({ ServiceID }) => ServiceID === id);
          const survivors = after.filter(
            (task) => task.ServiceID === id && oldIds.has(task.ID) && isRunning(task),
          ).length;
          const replacements = isGlobal
            ? []
            : own.filter(isDrained).map((task) => listReplacements(after, task));
          const actual =
            (recipe.hasData && replacements.flat().some(isRunning) && 'LEAVES_DATA') ||
            (replacements.some((list) => list.length === 0 || list.some(isStuck)) && 'UNPLACEABLE') ||
            (survivors === own.length ? 'UNAFFECTED' : survivors === 0 ? 'INTERRUPTED' : 'DEGRADED');
          const unaffected = { fate: 'UNAFFECTED', isCertain: true, minRunning: own.length, unchecked: [] };
          return {
            ...(predictions.find((item) => item.name === name) ?? unaffected),
            name,
            actual,
            survivors,
          };
        });
        results.push({
          isSafe: compared.every(({ actual }) => isSafe(actual)),
          isPredictedSafe: compared.every(({ fate, unchecked }) => isSafe(fate) && unchecked.length === 0),
        });
        console.log(
          compared
            .map(({ name, fate, isCertain, actual }) => `${name}: ${fate}${isCertain ? '' : '?'} → ${actual}`)
            .join(', '),
        );
        for (const { name, fate, isCertain, minRunning, actual, survivors } of compared) {
          expect(survivors, name).toBe(minRunning);
          if (isCertain) expect(actual, name).toBe(fate);
          else
            expect(fates.indexOf(actual), `${name} is at most ${fate}`).toBeLessThanOrEqual(
              fates.indexOf(fate),
            );
        }
      },
    );

    it('never calls a harmful drain safe, and recognizes 90 % of the safe ones', () => {
      const safe = results.filter((result) => result.isSafe);
      const recognized = safe.filter(({ isPredictedSafe }) => isPredictedSafe).length;
      const wrong = results.filter((result) => result.isPredictedSafe && !result.isSafe).length;
      console.log(
        `${results.length} cases: ${safe.length} safe, ${recognized} of them predicted so, ${wrong} wrongly called safe`,
      );
      expect(results).toHaveLength(caseCount);
      expect(wrong).toBe(0);
      expect(safe.length).toBeGreaterThanOrEqual(20);
      expect(recognized).toBeGreaterThanOrEqual(0.9 * safe.length);
    });
  },
);
