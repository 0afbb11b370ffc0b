// A simulated swarm with pinned databases, whose nodes a test takes Down. The engines are the judge of each overlap.
import { expect } from 'vitest';
import { at } from './at.ts';
import { readAudit } from './audit-log.ts';
import { callDocker } from './docker.ts';
import { createOutages } from './outages.ts';
import { createPerform, type PerformResult } from './perform.ts';
import { createService } from './services.ts';
import { type Member, startSystem } from './system.ts';
import { until } from './until.ts';
import { writeVolume } from './volumes.ts';

type Fields = Record<string, any>;
type Options = Partial<Parameters<typeof startSystem>[0]> & { managers?: number };
type ServiceOptions = Omit<Parameters<typeof createService>[1], 'name'>;

export type PinHoldSwarm = Awaited<ReturnType<typeof startPinHoldSwarm>>;

/** The first `managers` hosts are managers. */
export const startPinHoldSwarm = async ({ managers = 1, ...options }: Options = {}) => {
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
    ...options,
  });
  const outages = createOutages(system.machines);
  const cluster = await system.formSwarm({ managers });
  const manager = at(system.members, 0);
  const perform = (mutation: string, input: Fields): Promise<PerformResult> =>
    createPerform(system.server.url, system.server.adminKey)(mutation, { waitSeconds: 120, ...input });
  const succeed = async (mutation: string, input: Fields): Promise<PerformResult> => {
    const operation = await perform(mutation, input);
    expect(operation).toMatchObject({ failure: null, state: 'SUCCEEDED' });
    return operation;
  };
  const inspect = (name: string): Promise<Fields> => callDocker(manager.host, 'GET', `/services/${name}`);
  const listTasks = (name: string): Promise<Fields[]> =>
    callDocker(manager.host, 'GET', `/tasks?filters=${encodeURIComponent(`{"service":["${name}"]}`)}`);
  const updateWithDocker = async (name: string, change: (spec: Fields) => void): Promise<void> => {
    const { Spec, Version } = await inspect(name);
    change(Spec);
    await callDocker(manager.host, 'POST', `/services/${name}/update?version=${Version.Index}`, Spec);
  };
  const listOverlaps = (name: string) => outages.listOverlaps().filter(({ service }) => service === name);
  const waitUntilRunning = (name: string, { host }: Member) =>
    until(
      async () => {
        const live = (await listTasks(name)).filter(({ Status }) => Status.State === 'running');
        expect(live.map(({ DesiredState }) => DesiredState)).toEqual(['running']);
        expect(outages.listRunningContainers(name)).toEqual([host.hostname]);
        return true;
      },
      `${name} runs on ${host.hostname}`,
      60_000,
    );
  const waitForLabel = (name: string, { host }: Member, value: string | undefined) =>
    until(
      () => outages.readPinLabel(name, host.hostname) === value,
      `the pin of ${name} on ${host.hostname} is ${value}`,
      60_000,
    );
  /** Starts a service that only its own constraint ties to the node. It has Docker's restart delay. */
  const createTiedService = async (
    name: string,
    member: Member,
    more: ServiceOptions = {},
  ): Promise<void> => {
    const Placement = { Constraints: [`node.hostname==${member.host.hostname}`] };
    const template = { Placement, RestartPolicy: { Condition: 'any' }, ...more.template };
    await createService(manager.host, { name, updateConfig: { Monitor: 1e9 }, ...more, template });
    await waitUntilRunning(name, member);
  };
  /** Starts a service with the volume NAME_data, which only its pin ties to the node. */
  const createDatabase = async (name: string, member: Member, more: ServiceOptions = {}): Promise<void> => {
    writeVolume(member.host, `${name}_data`, { rows: `rows of ${name}` });
    const Mounts = [{ Type: 'volume', Source: `${name}_data`, Target: '/data' }];
    await createTiedService(name, member, { ...more, container: { Mounts, ...more.container } });
    await updateWithDocker(name, (spec) => {
      spec.TaskTemplate.Placement = {};
    });
    await until(async () => {
      const { service } = await system.graphql(`{ service(id: "${name}") { constraints data { source } } }`);
      return service?.data.length === 1 && service.constraints.length === 0;
    }, `Skep knows the data of ${name}`);
    await succeed('pinService', { cluster, service: name, hosts: [member.hostId] });
  };
  /** Waits until each manager's agent has confirmed the order to hold pins. */
  const waitForOrders = () =>
    until(async () => {
      const orders = await readAudit(system.graphql, { action: 'orderPinHolds', phase: ['OUTCOME'] });
      const hostIds = orders.flatMap(({ outcome, targets }) => (outcome === 'SUCCEEDED' ? targets : []));
      return system.members.slice(0, managers).every(({ hostId }) => hostIds.some(({ id }) => id === hostId));
    }, 'the managers have the order to hold pins');

  return {
    system,
    cluster,
    manager,
    outages,
    perform,
    succeed,
    inspect,
    listTasks,
    listOverlaps,
    updateWithDocker,
    waitUntilRunning,
    waitForLabel,
    waitForOrders,
    createTiedService,
    createDatabase,
    /** Leaves the node Ready with the pin held. @returns a function that lets the old task stop. */
    holdOnReadyNode: async (name: string, member: Member): Promise<() => void> => {
      const allowStops = outages.blockStops(name);
      await outages.cut(member.host.hostname);
      await waitForLabel(name, member, 'held');
      await outages.restore(member.host.hostname);
      return allowStops;
    },
    waitForOverlap: (name: string) => until(() => listOverlaps(name).length > 0, `${name} overlaps`),
    /** Waits until the pin is released and the service runs, and checks that it never had two containers. */
    expectRecovery: async (name: string, member: Member): Promise<void> => {
      await waitForLabel(name, member, 'true');
      await waitUntilRunning(name, member);
      expect(listOverlaps(name)).toEqual([]);
    },
    /** Returns the agents' records of the service's holds and releases, oldest first. */
    listHoldRecords: async (name: string) =>
      (await readAudit(system.graphql, { phase: ['OBSERVED'] })).filter(
        ({ action, input }) => ['holdPins', 'releasePins'].includes(action) && input.services.includes(name),
      ),
    /** Gives an agent the time for a step that it must not take. */
    passModelTime: (durationMs: number): Promise<void> =>
      new Promise((resolve) => system.machines.clock.after(durationMs, resolve)),
  };
};
