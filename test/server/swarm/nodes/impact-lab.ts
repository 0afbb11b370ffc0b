// Deploys random services on real engines, and requests changes together with their predictions.
import { expect } from 'vitest';
import type { TaskSpec } from '../../../../shared/service-spec.ts';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { createPerform } from '../../../support/perform.ts';
import type { Random } from '../../../support/random.ts';
import { createService, type EngineTask, listTasks, removeServices } from '../../../support/services.ts';
import type { System } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { createRecipes, kinds, type Recipe, registry, tagImage } from './impact-recipes.ts';

export type Task = EngineTask & { Status: { Err?: string } };
export type Prediction = {
  name: string;
  fate: string;
  isCertain: boolean;
  minRunning: number;
  unchecked: string[];
};

export const isRunning = ({ Status }: Task): boolean => Status.State === 'running';
export const isStuck = ({ Status }: Task): boolean =>
  ['rejected', 'failed'].includes(Status.State) || (Status.State === 'pending' && Boolean(Status.Err));

const writingCommand = ['sh', '-c', 'echo row > /data/rows; exec sleep 86400'];

const withRoleConstraint = ({ template = {} }: Recipe['options'], role: string | null): object => {
  const { Placement = {} }: TaskSpec = template;
  const Constraints = [...(Placement?.Constraints ?? []), `node.role==${role}`];
  return role === null ? template : { ...template, Placement: { ...Placement, Constraints } };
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

  /** Replaces all services. Most get a constraint on `role`, and the first is of one of `firstKinds`. */
  const deploy = async (
    index: number,
    random: Random,
    { role, firstKinds = kinds }: { role?: string; firstKinds?: readonly string[] } = {},
  ) => {
    await removeServices(manager);
    await until(async () => (await readTasks()).length === 0, 'no task is left', 120_000);
    await perform('setNodeAvailability', {
      cluster,
      nodes: nodes.map(({ id }) => id),
      availability: 'ACTIVE',
    });
    const roles: string[] = Object.values(await createEngineApi(manager).nodes()).map(
      ({ Spec }) => Spec.Role,
    );
    const services = [];
    // In every fifth case, services compete for the free CPUs.
    const isCrowded = index % 5 === 4;
    for (let count = (isCrowded ? 3 : 2) + random.below(2); services.length < count; ) {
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

  const performAndPredict = async (mutation: string, input: object): Promise<Prediction[]> => {
    const type = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
    const { operation } = await system.graphql(
      `mutation($input: ${type}!) { operation: ${mutation}(input: $input) { state failure { message } impact { services { name fate isCertain minRunning unchecked } } } }`,
      { input: { cluster, waitSeconds: 120, ...input } },
    );
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    return operation.impact?.services ?? [];
  };

  return { engine: createEngineApi(manager), nodes, readTasks, deploy, performAndPredict };
};
