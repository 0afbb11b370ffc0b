// A swarm of a manager, a source and a target, with services whose data is on the source.
import { expect, onTestFinished } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { at } from '../../../../support/at.ts';
import { callDocker, listNodes } from '../../../../support/docker.ts';
import { engines } from '../../../../support/engines.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createService, listTasks } from '../../../../support/services.ts';
import { startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { createDatabase } from './database.ts';

export type MoveSwarm = Awaited<ReturnType<typeof startMoveSwarm>>;
type ServiceOptions = Omit<Parameters<typeof createService>[1], 'name'>;
type EngineService = {
  ID: string;
  Version: { Index: number };
  Spec: any;
  PreviousSpec?: any;
  UpdateStatus?: { State: string };
};

export const mountVolume = (Source: string, fields: object = {}) => ({
  Type: 'volume',
  Source,
  Target: `/${Source}`,
  ...fields,
});

export const startMoveSwarm = async (options: Partial<Parameters<typeof startSystem>[0]> = {}) => {
  const system = await startSystem({
    engines,
    hosts: 3,
    prefix: 'n',
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
    ...options,
  });
  const cluster = await system.formSwarm();
  const [manager, source, target] = [at(system.members, 0), at(system.members, 1), at(system.members, 2)];
  const hosts = system.members.map(({ host }) => host);
  await Promise.all(hosts.map((host) => host.importImage?.()));
  const perform = (mutation: string, input: Record<string, unknown>) =>
    createPerform(system.server.url, system.server.adminKey)(mutation, {
      cluster,
      waitSeconds: 120,
      ...input,
    });

  const readService = (name: string) => callDocker<EngineService>(manager.host, 'GET', `/services/${name}`);
  const listServiceTasks = async (name: string) => {
    const { ID } = await readService(name);
    return (await listTasks(manager.host)).filter(({ ServiceID }) => ServiceID === ID);
  };
  const listRunningHostnames = async (name: string): Promise<(string | undefined)[]> => {
    const nodes = await listNodes(manager.host);
    return (await listServiceTasks(name))
      .filter(({ Status, DesiredState }) => Status.State === 'running' && DesiredState === 'running')
      .map(({ NodeID }) => nodes.find(({ ID }) => ID === NodeID)?.Description.Hostname);
  };
  const writeSpec = (name: string, spec: object): Promise<unknown> =>
    until(async () => {
      const { ID, Version } = await readService(name);
      await callDocker(manager.host, 'POST', `/services/${ID}/update?version=${Version.Index}`, spec);
      return true;
    }, `${name} is updated`);

  /** Starts a service on a host without tying it there. It is removed when the test ends. */
  const startService = async (name: string, fields: ServiceOptions, host: LabHost = source.host) => {
    const Placement = { Constraints: [`node.hostname==${host.hostname}`] };
    const id = await createService(manager.host, {
      name,
      ...fields,
      template: { ...fields.template, Placement },
    });
    onTestFinished(async () => void (await callDocker(manager.host, 'DELETE', `/services/${id}`)));
    await until(
      async () => (await listRunningHostnames(name)).length === (fields.replicas ?? 1),
      `${name} runs`,
      60_000,
    );
    const { Spec } = await readService(name);
    const spec = { ...Spec, TaskTemplate: { ...Spec.TaskTemplate, Placement: {}, ...fields.template } };
    /** Writes the spec of the stack file, as `docker stack deploy` does. */
    const deploy = (): Promise<unknown> => writeSpec(name, spec);
    await deploy();
    await until(async () => {
      const { service } = await system.graphql('query($id: ID!) { service(id: $id) { constraints } }', {
        id,
      });
      return service?.constraints.includes(Placement.Constraints[0]) === false;
    }, `Skep knows ${name}`);
    const deployPinned = (): Promise<unknown> => {
      const Constraints = [`node.labels.skep.pin.${name}==true`];
      return writeSpec(name, { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: { Constraints } } });
    };
    return { id, deploy, deployPinned };
  };

  const startDatabase = async (name: string, labels: Record<string, string> = {}) => {
    const database = await createDatabase(name, hosts, source.host);
    onTestFinished(database.stop);
    const { container } = database;
    const service = await startService(name, {
      container,
      labels: { 'skep.disposable-volumes': '/ack', ...labels },
    });
    const waitForRow = ({ hostname }: LabHost): Promise<unknown> =>
      database.listAcknowledged().then(({ length: before }) =>
        until(async () => {
          const all = await database.listAcknowledged();
          return all.length > before && all.some((item) => item.hostname === hostname);
        }, `${name} writes on ${hostname}`),
      );
    await waitForRow(source.host);
    /** Expects that no task has run on a part of the data, and that `home` has every row that was written to it. */
    const expectIntact = async (home: LabHost): Promise<void> => {
      const acknowledged = await database.listAcknowledged();
      const stored = new Set(await database.readRows(home));
      expect(acknowledged.filter(({ contents }) => contents === 'partial')).toEqual([]);
      expect(acknowledged.filter(({ contents, row }) => contents === 'complete' && !stored.has(row))).toEqual(
        [],
      );
      expect(database.hadTwoWriters()).toBe(false);
      expect(await database.readRows(source.host)).not.toBeNull();
    };
    return { ...database, ...service, waitForRow, expectIntact };
  };

  return {
    system,
    cluster,
    manager,
    source,
    target,
    perform,
    readService,
    writeSpec,
    listServiceTasks,
    listRunningHostnames,
    startService,
    startDatabase,
    move: (service: string, input: Record<string, unknown> = {}) =>
      perform('moveService', { service, to: target.host.hostname, ...input }),
    waitForNoHolders: (): Promise<unknown> =>
      until(
        async () => {
          for (const host of hosts)
            for (const path of ['/containers/json?all=1', '/images/json'])
              expect(JSON.stringify(await callDocker(host, 'GET', path))).not.toContain('skep-holder');
          return true;
        },
        'the holders are removed',
        60_000,
      ),
    /** Returns the availability of the manager, the source and the target. */
    readAvailabilities: async (): Promise<(string | undefined)[]> => {
      const nodes = await listNodes(manager.host);
      return hosts.map(
        ({ hostname }) =>
          nodes.find(({ Description }) => Description.Hostname === hostname)?.Spec.Availability,
      );
    },
  };
};

export const allActive = ['active', 'active', 'active'];
