// Compares the predicted impact of drains, role changes, scaling and redeployments with what real engines do, in seeded
// random cases. `npm test -- --impact` runs it.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createRandom, type Random, testSeed } from '../../../support/random.ts';
import { gracefulCommand } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

import {
  createImpactLab,
  type Deployment,
  type ImpactLab,
  isRunning,
  isStuck,
  type Prediction,
  type Task,
} from './impact-lab.ts';
import { kinds } from './impact-recipes.ts';
import { undoDrain } from './impact-undo.ts';

const fates = ['UNAFFECTED', 'DEGRADED', 'INTERRUPTED', 'UNPLACEABLE', 'LEAVES_DATA'];
const isSafe = (fate: string): boolean => fate === 'UNAFFECTED' || fate === 'DEGRADED';

type Comparison = Prediction & { actual: string; survivors: number; isRepeat?: boolean };
type Scenario = (lab: ImpactLab, index: number, random: Random) => Promise<Comparison[]>;

/** Docker's choice between two equal nodes is uneven: Go's map order may put one first only once in 8 times. */
const maxRepeats = 20;
const isHarmless = (compared: readonly Comparison[]): boolean =>
  compared.every(({ actual }) => isSafe(actual));

/** Waits until the evicted tasks have been replaced, as far as Docker can. */
const observeEviction = async (
  { services, tasks: before, readTasks }: Deployment,
  predictions: readonly Prediction[],
  isEvicted: (task: Task) => boolean,
): Promise<Comparison[]> => {
  const oldIds = new Set(before.map(({ ID }) => ID));
  /** Docker creates a replacement in the same write in which it stops a task. */
  const listReplacements = (all: readonly Task[], { ServiceID, Slot }: Task): Task[] =>
    all.filter(
      (task) =>
        task.ServiceID === ServiceID &&
        Slot &&
        task.Slot === Slot &&
        !oldIds.has(task.ID) &&
        !isEvicted(task),
    );
  const after = await until(
    async () => {
      const all = await readTasks();
      if (all.some((task) => isEvicted(task) && (isRunning(task) || task.DesiredState !== 'shutdown')))
        return null;
      const isSettled = (task: Task): boolean => {
        const replacements = listReplacements(all, task);
        return replacements.length === 0 || replacements.some((next) => isRunning(next) || isStuck(next));
      };
      return before.filter(isEvicted).every(isSettled) ? all : null;
    },
    'each stopped task has a replacement that runs or cannot',
    120_000,
  );

  return services.map(({ id, name, recipe, isGlobal }) => {
    const own = before.filter(({ ServiceID }) => ServiceID === id);
    const survivors = after.filter(
      (task) => task.ServiceID === id && oldIds.has(task.ID) && isRunning(task),
    ).length;
    const replacements = isGlobal ? [] : own.filter(isEvicted).map((task) => listReplacements(after, task));
    const actual =
      (recipe.hasData && replacements.flat().some(isRunning) && 'LEAVES_DATA') ||
      (replacements.some((list) => list.length === 0 || list.some(isStuck)) && 'UNPLACEABLE') ||
      (isGlobal && survivors > 0 && 'UNAFFECTED') ||
      (survivors === own.length ? 'UNAFFECTED' : survivors === 0 ? 'INTERRUPTED' : 'DEGRADED');
    const unaffected = { fate: 'UNAFFECTED', isCertain: true, minRunning: own.length, unchecked: [] };
    return {
      ...(predictions.find((item) => item.name === name) ?? unaffected),
      name,
      actual,
      survivors,
    };
  });
};

const listPlaces = ({ tasks }: Deployment): string[] =>
  tasks.map(({ ServiceID, NodeID }) => `${ServiceID} ${NodeID}`).sort();

/**
 * Docker chooses among equal nodes at random, so a drain can end well by luck. A drain that ends well despite a
 * warning therefore runs again from the same placement. The warning is a false alarm unless harm occurs.
 */
const drain: Scenario = async (lab, index, random) => {
  const deployment = await lab.deploy(index, random);
  const busy = lab.nodes.slice(1).filter(({ id }) => deployment.tasks.some(({ NodeID }) => NodeID === id));
  const drained = [
    ...new Set(Array.from({ length: random.pick([1, 1, 1, 1, 2]) }, () => random.pick(busy).id)),
  ];
  const runDrain = async (from: Deployment): Promise<Comparison[]> => {
    const input = { nodes: drained, availability: 'DRAIN' };
    const predictions = await lab.performAndPredict('setNodeAvailability', input);
    return observeEviction(from, predictions, ({ NodeID }) => drained.includes(NodeID ?? ''));
  };
  const compared = await runDrain(deployment);
  const canUndo = deployment.tasks.length === deployment.services.reduce((sum, { size }) => sum + size, 0);
  if (!canUndo || compared.every(({ fate }) => isSafe(fate))) return compared;
  for (let count = 0; count < maxRepeats && isHarmless(compared); count += 1) {
    const restored = await undoDrain(lab, deployment, drained);
    expect(listPlaces(restored)).toEqual(listPlaces(deployment));
    compared.push(...(await runDrain(restored)).map((item) => ({ ...item, isRepeat: true })));
  }
  return compared;
};

const changeRole: Scenario = async (lab, index, random) => {
  const node = random.pick(lab.nodes.slice(1));
  const role: string = (await lab.engine.get(`/nodes/${node.id}`)).Spec.Role;
  const deployment = await lab.deploy(index, random, { role });
  const predictions = await lab.performAndPredict(role === 'worker' ? 'promoteNodes' : 'demoteNodes', {
    nodes: [node.id],
    override: ['NO_FAULT_TOLERANCE'],
    reason: 'comparison',
  });
  await lab.waitUntilWritable();
  const boundIds = deployment.services.filter((service) => service.role === role).map(({ id }) => id);
  return observeEviction(
    deployment,
    predictions,
    ({ NodeID, ServiceID }) => NodeID === node.id && boundIds.includes(ServiceID),
  );
};

/**
 * Waits until each slot of the first service has a task that runs or cannot.
 * @param runningBefore its tasks just before the change, which may be fewer than those of the deployment.
 */
const observeReplicas = async (
  lab: ImpactLab,
  { services, tasks, readTasks }: Deployment,
  predictions: readonly Prediction[],
  { replicas, runningBefore }: { replicas: number; runningBefore: number },
): Promise<Comparison[]> => {
  const { id, name, recipe } = at(services, 0);
  const { ID: currentId, Spec } = await lab.engine.get(`/services/${name}`);
  const countSlots = (list: readonly Task[]): number => new Set(list.map(({ Slot }) => Slot)).size;
  const after = await until(
    async () => {
      const own = (await readTasks()).filter(
        ({ ServiceID, DesiredState }) => ServiceID === currentId && DesiredState !== 'remove',
      );
      const settled = own.filter((task) => isRunning(task) || isStuck(task));
      return countSlots(own) === replicas && countSlots(settled) === replicas ? settled : null;
    },
    `${name} has ${replicas} tasks that run or cannot`,
    120_000,
  );
  const before = tasks.filter(({ ServiceID }) => ServiceID === id);
  const running = after.filter(isRunning);
  const started = running.filter(({ ID }) => !before.some((task) => task.ID === ID));
  const isPerSlot = JSON.stringify(Spec).includes('.Slot');
  const hasSameVolumeName = (a: Task, b: Task): boolean => !isPerSlot || a.Slot === b.Slot;
  const sharesVolume =
    (a: Task) =>
    (b: Task): boolean =>
      hasSameVolumeName(a, b) && a.NodeID === b.NodeID;
  const abandoned = before.filter((old) => !running.some(sharesVolume(old)));
  const missesData = started.some(
    (task) => !before.some(sharesVolume(task)) && abandoned.some((old) => hasSameVolumeName(old, task)),
  );
  const survivors = running.length - started.length;
  const actual =
    (recipe.hasData && missesData && 'LEAVES_DATA') ||
    (after.some(isStuck) && 'UNPLACEABLE') ||
    (survivors === runningBefore ? 'UNAFFECTED' : 'DEGRADED');
  const unaffected = { name, fate: 'UNAFFECTED', isCertain: true, minRunning: runningBefore, unchecked: [] };
  return [{ ...(predictions[0] ?? unaffected), actual, survivors }];
};

const replicatedKinds = [
  ...kinds.filter((kind) => kind !== 'global'),
  'volume',
  'volume',
  'pinned',
  'pinned',
];

const scale: Scenario = async (lab, index, random) => {
  const deployment = await lab.deploy(index, random, { firstKinds: replicatedKinds });
  const { id, size } = at(deployment.services, 0);
  const scaleTo = (replicas: number) =>
    lab.performAndPredict('scaleService', { services: [{ service: id, replicas }], detach: true });
  const countOwn = (tasks: readonly Task[]): number =>
    tasks.filter(({ ServiceID }) => ServiceID === id).length;
  const isFromZero = random.below(3) === 0;
  if (isFromZero) {
    await scaleTo(0);
    await until(async () => countOwn(await lab.readTasks()) === 0, 'its tasks are gone', 120_000);
  }
  const replicas = isFromZero ? size : random.pick([1, 2, 3, 4, 5].filter((count) => count !== size));
  return observeReplicas(lab, deployment, await scaleTo(replicas), {
    replicas,
    runningBefore: isFromZero ? 0 : countOwn(deployment.tasks),
  });
};

const redeploy: Scenario = async (lab, index, random) => {
  const firstKinds = index % 2 === 0 ? ['volume', 'volume', 'pinned', 'cache'] : replicatedKinds;
  const deployment = await lab.deploy(index, random, { firstKinds });
  const { id, name, size } = at(deployment.services, 0);
  const { Spec: spec } = await lab.engine.get(`/services/${id}`);
  await lab.performAndPredict('removeService', { service: id });
  const { Image: image } = spec.TaskTemplate.ContainerSpec;
  const home = deployment.tasks.find(({ ServiceID }) => ServiceID === id)?.NodeID;
  // Other work arrives in the meantime, so that the scheduler has a reason to choose another node.
  if (home)
    await lab.performAndPredict('createService', {
      name: `${name}-neighbour`,
      image: 'bb:1',
      command: gracefulCommand,
      replicas: 2,
      constraints: [`node.id==${home}`],
      resolveImage: false,
      detach: true,
    });
  await until(
    async () =>
      (await deployment.readTasks()).every(
        (task) => task.ServiceID === id || isRunning(task) || isStuck(task),
      ),
    'the other services have settled',
    120_000,
  );
  const predictions = await lab.performAndPredict('createService', {
    name,
    image,
    spec,
    resolveImage: false,
    detach: true,
  });
  return observeReplicas(lab, deployment, predictions, { replicas: size, runningBefore: 0 });
};

const groups = [
  { title: 'drains', firstIndex: 0, caseCount: 50, scenarios: [drain] },
  {
    title: 'role changes, scaling and redeployments',
    firstIndex: 50,
    caseCount: 48,
    scenarios: [changeRole, scale, redeploy],
  },
];

describe.skipIf(engines.kind !== 'real')(`the predicted impact (${enginesLabel}, seed ${testSeed})`, () => {
  let system: System;
  let lab: ImpactLab;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 4 });
    lab = await createImpactLab(system);
  }, 600_000);
  afterAll(() => system?.stop());

  describe.each(groups)('of $title', ({ firstIndex, caseCount, scenarios }) => {
    const results: { isSafe: boolean; isLucky: boolean; isPredictedSafe: boolean }[] = [];

    it.each(Array.from({ length: caseCount }, (_, index) => firstIndex + index))(
      'is right in case %i',
      { timeout: 400_000 },
      async (index) => {
        const scenario = at(scenarios, index % scenarios.length);
        const compared = await scenario(lab, index, createRandom(testSeed * 1_000 + index));
        results.push({
          isSafe: isHarmless(compared),
          isLucky: !isHarmless(compared) && isHarmless(compared.filter(({ isRepeat }) => !isRepeat)),
          isPredictedSafe: compared.every(({ fate, unchecked }) => isSafe(fate) && unchecked.length === 0),
        });
        console.log(
          scenario.name,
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

    it('never calls a harmful change safe, and recognizes 90 % of the safe ones', () => {
      const safe = results.filter((result) => result.isSafe);
      const recognized = safe.filter(({ isPredictedSafe }) => isPredictedSafe).length;
      const wrong = results.filter((result) => result.isPredictedSafe && !result.isSafe).length;
      const lucky = results.filter(({ isLucky }) => isLucky).length;
      console.log(
        `${results.length} cases: ${safe.length} safe, ${recognized} of them predicted so, ${wrong} wrongly called safe, ${lucky} harmful only when repeated`,
      );
      expect(results).toHaveLength(caseCount);
      expect(wrong).toBe(0);
      expect(safe.length).toBeGreaterThanOrEqual(20);
      expect(recognized).toBeGreaterThanOrEqual(0.9 * safe.length);
    });
  });
});
