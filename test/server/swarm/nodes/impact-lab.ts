// Deploys random services on real engines, and requests changes together with their predictions.
import { randomUUID } from 'node:crypto';
import { expect } from 'vitest';
import type { TaskSpec } from '../../../../shared/service-spec.ts';
import { at } from '../../../support/at.ts';
import { callDocker } from '../../../support/docker.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { createPerform } from '../../../support/perform.ts';
import type { Random } from '../../../support/random.ts';
import { createService, type EngineTask, listTasks, removeServices } from '../../../support/services.ts';
import type { System } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { createRecipes, kinds, type Recipe, registry, tagImage } from './impact-recipes.ts';

export type Task = EngineTask & { Status: { Err?: string; ContainerStatus?: { ContainerID: string } } };
export type Prediction = {
  name: string;
  fate: string;
  isCertain: boolean;
  minRunning: number;
  unchecked: string[];
};

export const isRunning = ({ Status }: Task): boolean => Status.State === 'running';
const isPending = ({ Status }: Task): boolean => Status.State === 'pending' && Boolean(Status.Err);
export const isStuck = (task: Task): boolean =>
  ['rejected', 'failed'].includes(task.Status.State) || isPending(task);

export const formatTasks = (tasks: readonly Task[]): string =>
  tasks
    .map(({ ServiceID, Slot, NodeID, DesiredState, Status }) =>
      [ServiceID, Slot, NodeID, DesiredState, Status.State, Status.Err].join(' '),
    )
    .join('\n');

const writingCommand = ['sh', '-c', 'echo row > /data/rows; exec sleep 86400'];

/**
 * The result always has a Placement, as with the docker CLI. Otherwise the first update would add one, and Docker would
 * replace the tasks that have no node yet.
 */
const withRoleConstraint = ({ template = {} }: Recipe['options'], role: string | null): object => {
  const { Placement = {} }: TaskSpec = template;
  const Constraints = [...(Placement?.Constraints ?? []), ...(role === null ? [] : [`node.role==${role}`])];
  return { ...template, Placement: { ...Placement, Constraints } };
};

export type ImpactLab = Awaited<ReturnType<typeof createImpactLab>>;
export type Deployment = Awaited<ReturnType<ImpactLab['deploy']>>;

export const createImpactLab = async (system: System) => {
  const perform = createPerform(system.server.url, system.server.adminKey);
  for (const { host } of system.members) await host.importImage?.().then(() => tagImage(host, 'base'));
  const cluster = await system.formSwarm();
  const manager = at(system.members, 0).host;
  const listed = await createEngineApi(manager).nodes();
  const nodes = system.members.map(({ host }) => ({ id: listed[host.hostname].ID, host }));
  const cpus = listed[manager.hostname].Description.Resources.NanoCPUs / 1e9;
  const inZone = [at(nodes, 1).id, at(nodes, 2).id];
  await perform('updateNodeLabels', { cluster, nodes: inZone, set: [{ key: 'zone', value: 'a' }] });
  const readTasks = (): Promise<Task[]> => listTasks(manager);
  const setAvailability = async (ids: readonly string[], availability: 'ACTIVE' | 'PAUSE'): Promise<void> => {
    const operation = await perform('setNodeAvailability', { cluster, nodes: ids, availability });
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
  };

  /** Docker also lists the tasks that it has replaced. They do not count, and `readTasks` leaves them out. */
  const waitForTasks = async (count: number) => {
    const isReplaced = ({ DesiredState }: Task): boolean => DesiredState === 'shutdown';
    const all = await until(
      async () => {
        const listed = await readTasks();
        const current = listed.filter((task) => !isReplaced(task));
        const isSettled = current.every((task) => isRunning(task) || isPending(task));
        if (current.length === count && isSettled && !listed.filter(isReplaced).some(isRunning))
          return listed;
        throw new Error(formatTasks(listed));
      },
      `${count} tasks run or find no node`,
      120_000,
    );
    const replacedIds = new Set(all.filter(isReplaced).map(({ ID }) => ID));
    return {
      tasks: all.filter(isRunning),
      readTasks: async (): Promise<Task[]> => (await readTasks()).filter(({ ID }) => !replacedIds.has(ID)),
    };
  };

  /** Replaces all services. Most get a constraint on `role`, and the first is of one of `firstKinds`. */
  const deploy = async (
    index: number,
    random: Random,
    { role, firstKinds = kinds }: { role?: string; firstKinds?: readonly string[] } = {},
  ) => {
    await removeServices(manager);
    await until(async () => (await readTasks()).length === 0, 'no task is left', 120_000);
    await setAvailability(
      nodes.map(({ id }) => id),
      'ACTIVE',
    );
    const roles: string[] = Object.values(await createEngineApi(manager).nodes()).map(
      ({ Spec }) => Spec.Role,
    );
    const services = [];
    // In every fifth case, services compete for the free CPUs.
    const isCrowded = index % 5 === 4;
    for (let count = (isCrowded ? 3 : 2) + random.below(2); services.length < count;) {
      const kind: string = random.pick(
        isCrowded ? ['small', 'large'] : services.length === 0 ? firstKinds : kinds,
      );
      const name: string = `c${index}-${services.length}-${kind}`;
      const recipe = createRecipes(name, random, cpus, at(nodes, index % nodes.length).id)[kind] as Recipe;
      await Promise.all(nodes.map(({ host }) => recipe.prepare?.(host)));
      const replicas = random.pick([1, 2, 2, 2, 2, 3, 3]);
      const container = { Image: `${registry}/base:1`, StopGracePeriod: 1e8, ...recipe.options.container };
      const ownRole = role && random.below(3) > 0 ? role : null;
      const template = withRoleConstraint(recipe.options, ownRole);
      const id: string = await createService(manager, {
        name,
        replicas,
        ...recipe.options,
        container,
        template,
        ...(recipe.hasData && { command: writingCommand }),
      });
      if (recipe.isDisposable)
        await perform('updateService', {
          cluster,
          service: id,
          detach: true,
          labels: [{ key: 'skep.disposable-volumes', value: 'true' }],
        });
      services.push({
        id,
        name,
        recipe,
        role: ownRole,
        isGlobal: kind === 'global',
        size:
          kind === 'global'
            ? roles.filter((other) => ownRole === null || other === ownRole).length
            : replicas,
      });
    }
    const started = await waitForTasks(services.reduce((sum, { size }) => sum + size, 0));
    for (const { id, recipe } of services)
      for (const node of nodes)
        if (
          random.below(2) === 0 &&
          !started.tasks.some(({ ServiceID, NodeID }) => ServiceID === id && NodeID === node.id)
        )
          await recipe.takeAway?.(node.host);
    return { services, ...started };
  };

  const performAndPredict = async (mutation: string, input: object): Promise<Prediction[]> => {
    const type = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
    const { operation } = await system.graphql(
      `mutation($input: ${type}!) { operation: ${mutation}(input: $input) { state failure { message } impact { services { name fate isCertain minRunning unchecked } } } }`,
      { input: { cluster, waitSeconds: 120, ...input } },
    );
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    return operation.impact?.services ?? [];
  };

  /** With a long raft log, Engine 20.10 commits nothing for about a minute after it gets a second manager. */
  const waitUntilWritable = (): Promise<unknown> =>
    until(
      () => callDocker(manager, 'POST', '/configs/create', { Name: randomUUID(), Data: btoa('probe') }),
      'the swarm accepts changes',
      180_000,
    );

  return {
    waitUntilWritable,
    engine: createEngineApi(manager),
    nodes,
    readTasks,
    setAvailability,
    waitForTasks,
    deploy,
    performAndPredict,
  };
};
