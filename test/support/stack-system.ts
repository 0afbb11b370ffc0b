// A swarm of one host, with helpers to deploy small stacks and to check them with the engine.
import { expect } from 'vitest';
import { at } from './at.ts';
import { createEngineApi } from './engine-api.ts';
import { engines } from './engines.ts';
import { createPerform, type PerformResult } from './perform.ts';
import { gracefulCommand } from './services.ts';
import { startSystem } from './system.ts';

type Fields = Record<string, any>;

/** A service that runs until it is stopped. `release` is the value of its variable V. */
export const service = (release: string, { deploy, ...fields }: Fields = {}): Fields => ({
  image: 'bb:1',
  entrypoint: gracefulCommand,
  environment: { V: release },
  deploy: { update_config: { monitor: '1s' }, ...deploy },
  ...fields,
});

export const crashingService = (release: string, deploy: Fields = {}): Fields =>
  service(release, {
    entrypoint: ['sh', '-c', 'exit 1'],
    deploy: { update_config: { monitor: '5s' }, ...deploy },
  });

export const job = (script: string, fields: Fields = {}): Fields => ({
  image: 'bb:1',
  entrypoint: ['sh', '-c', script],
  deploy: { mode: 'replicated-job', restart_policy: { condition: 'none' } },
  ...fields,
});

export const toFiles = (services: Fields, rest: Fields = {}) => [
  { name: 'stack.yml', content: JSON.stringify({ services, ...rest }) },
];

export const listWarningCodes = ({ warnings }: Fields): string[] => warnings.map(({ code }: Fields) => code);

export type StackSystem = Awaited<ReturnType<typeof startStackSystem>>;

export const startStackSystem = async (options: Partial<Parameters<typeof startSystem>[0]> = {}) => {
  const system = await startSystem({
    engines,
    hosts: 1,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
    ...options,
  });
  const cluster = await system.formSwarm();
  const { host } = at(system.members, 0);
  await host.importImage?.();
  const engine = createEngineApi(host);
  const perform = (mutation: string, input: Fields, key = system.server.adminKey): Promise<PerformResult> =>
    createPerform(system.server.url, key)(mutation, { waitSeconds: 110, ...input });
  const toInput = (stack: string, services: Fields, { top, ...input }: Fields): Fields => ({
    cluster,
    stack,
    files: toFiles(services, top),
    resolveImage: 'NEVER',
    ...input,
  });
  /** `input.top` has the other top-level keys of the stack file. */
  const tryDeploy = (
    stack: string,
    services: Fields,
    input: Fields = {},
    key?: string,
  ): Promise<PerformResult> => perform('deployStack', toInput(stack, services, input), key);
  const inspect = (name: string): Promise<Fields> => engine.get(`/services/${name}`);
  const listTasks = (name: string): Promise<Fields[]> =>
    engine.get(`/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [name] }))}`);
  return {
    system,
    cluster,
    engine,
    host,
    perform,
    inspect,
    listTasks,
    tryDeploy,
    deploy: async (...args: Parameters<typeof tryDeploy>): Promise<PerformResult> => {
      const operation = await tryDeploy(...args);
      expect(operation).toMatchObject({ failure: null, state: 'SUCCEEDED' });
      return operation;
    },
    rollBack: (stack: string, input: Fields = {}): Promise<PerformResult> =>
      perform('rollbackStack', { cluster, stack, ...input }),
    /** Returns the plan, with its steps by name in `step`. */
    plan: async (stack: string, services: Fields, input: Fields = {}): Promise<Fields> => {
      const { planStack } = await system.graphql(
        'query($input: PlanStackInput!) { planStack(input: $input) { baseVersion clusterWarnings { code message } steps { name action writes reason restarts stops problems overwrites { path old new } } } }',
        { input: toInput(stack, services, input) },
      );
      return {
        ...planStack,
        step: Object.fromEntries(planStack.steps.map((step: Fields) => [step.name, step])),
      };
    },
    /** Returns `number cause outcome` of each version, oldest first. */
    listVersions: async (stack: string): Promise<string[]> => {
      const { stackVersions } = await system.graphql(
        'query($cluster: ID!, $stack: String!) { stackVersions(cluster: $cluster, stack: $stack) { number cause outcome } }',
        { cluster, stack },
      );
      return stackVersions
        .map(({ number, cause, outcome }: Fields) => `${number} ${cause} ${outcome}`)
        .reverse();
    },
    /** Returns the value of V in each running task. */
    listReleases: async (name: string): Promise<string[]> =>
      (await listTasks(name))
        .filter(({ Status, DesiredState }) => Status.State === 'running' && DesiredState === 'running')
        .map(({ Spec }) =>
          Spec.ContainerSpec.Env.find((variable: string) => variable.startsWith('V=')).slice(2),
        ),
    listServices: async (stack: string): Promise<string[]> =>
      (await engine.get('/services'))
        .map(({ Spec }: Fields) => Spec.Name)
        .filter((name: string) => name.startsWith(`${stack}_`))
        .sort(),
    /** Changes a service as `docker service update` does. */
    changeWithDocker: async (name: string, change: (spec: Fields) => void): Promise<void> => {
      const { ID, Version, Spec } = await inspect(name);
      change(Spec);
      expect(await engine.post(`/services/${ID}/update?version=${Version.Index}`, Spec)).toMatchObject({
        status: 200,
      });
    },
  };
};
