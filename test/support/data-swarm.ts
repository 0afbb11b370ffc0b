// A simulated swarm whose services have volumes with data, for the tests of stale copies and decommissions.
import { expect } from 'vitest';
import { at } from './at.ts';
import { callDocker } from './docker.ts';
import { createPerform, type PerformResult } from './perform.ts';
import { createService, listTasks } from './services.ts';
import { type Member, startSystem } from './system.ts';
import { until } from './until.ts';
import { writeVolume } from './volumes.ts';

export type DataSwarm = Awaited<ReturnType<typeof startDataSwarm>>;

const findingFields = 'title subjects { name detail } nextSteps { text command flags }';

/** The first host is the manager, and runs no service with data. */
export const startDataSwarm = async (options: Omit<Parameters<typeof startSystem>[0], 'engines'>) => {
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
    ...options,
  });
  const cluster = await system.formSwarm();
  const manager = at(system.members, 0).host;
  const perform = (mutation: string, input: object): Promise<PerformResult> =>
    createPerform(system.server.url, system.server.adminKey)(mutation, {
      cluster,
      waitSeconds: 120,
      ...input,
    });
  const succeed = async (mutation: string, input: object): Promise<PerformResult> => {
    const operation = await perform(mutation, input);
    expect(operation.state, JSON.stringify(operation.failure)).toBe('SUCCEEDED');
    return operation;
  };
  const listNodes = () => callDocker<any[]>(manager, 'GET', '/nodes');
  const listRunningHostnames = async (name: string): Promise<string[]> => {
    const { ID } = await callDocker<{ ID: string }>(manager, 'GET', `/services/${name}`);
    const nodes = await listNodes();
    return (await listTasks(manager))
      .filter(({ ServiceID, Status }) => ServiceID === ID && Status.State === 'running')
      .map(({ NodeID }) => nodes.find((node) => node.ID === NodeID)?.Description.Hostname)
      .sort();
  };
  const waitForTasks = (name: string, ...members: Member[]) =>
    until(async () => {
      expect(await listRunningHostnames(name)).toEqual(members.map(({ host }) => host.hostname).sort());
      return true;
    }, `${name} runs`);
  /** Changes a service as `docker service update` does. */
  const updateWithDocker = async (name: string, change: (spec: any) => void): Promise<void> => {
    const { Spec, Version } = await callDocker<any>(manager, 'GET', `/services/${name}`);
    change(Spec);
    await callDocker(manager, 'POST', `/services/${name}/update?version=${Version.Index}`, Spec);
  };
  const setConstraints = (name: string, ...constraints: string[]) =>
    updateWithDocker(name, (spec) => {
      spec.TaskTemplate.Placement = { Constraints: constraints };
    });

  return {
    system,
    cluster,
    perform,
    succeed,
    listRunningHostnames,
    waitForTasks,
    updateWithDocker,
    setConstraints,
    /** Returns undefined if the node was removed. */
    readAvailability: async ({ host }: Member): Promise<string | undefined> =>
      (await listNodes()).find((node) => node.Description.Hostname === host.hostname)?.Spec.Availability,
    readConstraints: async (name: string): Promise<string[]> =>
      (await callDocker<any>(manager, 'GET', `/services/${name}`)).Spec.TaskTemplate.Placement.Constraints,
    /** Starts one replica on each of these members, with the volume NAME_data. It may run on any worker afterwards. */
    createDatabase: async (name: string, ...members: Member[]): Promise<void> => {
      for (const { host } of members) writeVolume(host, `${name}_data`, { rows: `rows of ${name}` });
      const others = system.members.filter((member) => !members.includes(member));
      await createService(manager, {
        name,
        replicas: members.length,
        container: { Mounts: [{ Type: 'volume', Source: `${name}_data`, Target: '/data' }] },
        template: { Placement: { Constraints: others.map(({ host }) => `node.hostname!=${host.hostname}`) } },
      });
      await waitForTasks(name, ...members);
      await setConstraints(name, 'node.role==worker');
      await until(async () => {
        const { service } = await system.graphql(
          `{ service(id: "${name}") { constraints data { source } } }`,
        );
        return service?.data.length === members.length && service.constraints.includes('node.role==worker');
      }, `Skep knows the data of ${name}`);
    },
    /** Returns a dry run with the details of its findings. */
    dryRun: async (mutation: string, input: object, fields = ''): Promise<any> => {
      const type = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
      const { result } = await system.graphql(
        `mutation($input: ${type}!) { result: ${mutation}(input: $input) { state failure { code ${findingFields} } guards { guard ${findingFields} } warnings { code ${findingFields} } ${fields} } }`,
        { input: { cluster, dryRun: true, ...input } },
      );
      return result;
    },
    listDataProblems: async (): Promise<any[]> => {
      const step = '{ text command }';
      const { problems } = await system.graphql(
        `{ problems { kind severity what nextStep ${step} alternativeStep ${step} } }`,
      );
      return problems.filter(({ kind }: any) => kind === 'STALE_DATA' || kind === 'DATA_LEFT_BEHIND');
    },
  };
};

export const listCommands = ({ nextSteps }: any): string[] =>
  nextSteps.flatMap(({ command, flags }: any) => command ?? flags ?? []);
export const findWarning = ({ warnings }: any, code: string): any =>
  warnings.find((warning: any) => warning.code === code);
