// The faults. Each hits the node of the databases, and has ended when its function resolves.
import { setTimeout as delay } from 'node:timers/promises';
import type { LabHost } from '../../../lab/host.ts';
import { callDocker, readNode } from '../../support/docker.ts';
import { closePort } from '../../support/firewall.ts';
import { until } from '../../support/until.ts';
import { type DatabaseLab, type Layout, pollIntervalMs, waitTimeoutMs } from './lab.ts';
import { listTasks } from './recovery.ts';

type Fault = {
  canRunIn(layout: Layout): boolean;
  /** @param extraMs how long the fault lasts after Swarm has reacted to it. */
  inject(lab: DatabaseLab, extraMs: number): Promise<void>;
};

/** An only manager cannot be asked while it is stalled. Its node is Down after at most this long without a heartbeat. */
const heartbeatTimeoutMs = 18_000;

const hasSeveralNodes = ({ managers, homeRole }: Layout): boolean => managers > 1 || homeRole === 'worker';

const waitForDown = ({ manager, homeNodeId }: DatabaseLab): Promise<unknown> =>
  until(
    async () => (await readNode(manager, homeNodeId)).Status.State === 'down',
    'the node is Down',
    waitTimeoutMs,
  );

const cutHost = async (lab: DatabaseLab, host: LabHost, extraMs: number): Promise<void> => {
  const reconnect = await lab.disconnect(host);
  await waitForDown(lab);
  await delay(extraMs);
  await reconnect();
};

/** Reads and writes a service as `docker service update` does, again after a conflict. */
export const updateWithDocker = (
  manager: LabHost,
  name: string,
  change: (spec: any) => void,
  query = '',
): Promise<unknown> =>
  until(async () => {
    const { ID, Version, Spec } = await callDocker<any>(manager, 'GET', `/services/${name}`);
    change(Spec);
    return callDocker(manager, 'POST', `/services/${ID}/update?version=${Version.Index}${query}`, Spec);
  }, `${name} is updated`);

/** The change of `docker service update --force --update-order start-first`. */
export const forceStartFirst = (spec: any): void => {
  spec.UpdateConfig = { Parallelism: 1, ...spec.UpdateConfig, Order: 'start-first' };
  spec.TaskTemplate.ForceUpdate = (spec.TaskTemplate.ForceUpdate ?? 0) + 1;
};

const updateServices = async (lab: DatabaseLab, change: (spec: any) => void): Promise<void> => {
  for (const name of lab.serviceNames) await updateWithDocker(lab.manager, name, change);
};

/** Waits until Swarm has started a second task of each service, or has found no node for it. */
const waitForSecondTasks = async (lab: DatabaseLab, change: (spec: any) => void): Promise<void> => {
  const earlierIds = new Set((await listTasks(lab)).map(({ ID }) => ID));
  await updateServices(lab, change);
  await until(
    async () => {
      const scheduled = (await listTasks(lab)).filter(
        ({ ID, Status }) => !earlierIds.has(ID) && (Status.State === 'running' || Status.Err),
      );
      return new Set(scheduled.map(({ ServiceID }) => ServiceID)).size === lab.serviceNames.length;
    },
    'each service has a second task',
    waitTimeoutMs,
    pollIntervalMs,
  );
};

export const outageFaults = {
  'cut-worker': {
    canRunIn: ({ homeRole }) => homeRole === 'worker',
    inject: (lab, extraMs) => cutHost(lab, lab.home.host, extraMs),
  },
  // An only manager that is cut off stays Ready, but marks its worker Down.
  'cut-manager': {
    canRunIn: ({ managers, homeRole }) => managers > 1 === (homeRole === 'manager'),
    inject: (lab, extraMs) =>
      cutHost(lab, lab.system.members[0] === lab.home ? lab.home.host : lab.manager, extraMs),
  },
  'cut-2377': {
    canRunIn: hasSeveralNodes,
    inject: async (lab, extraMs) => {
      const home = lab.home.host;
      const close = (host: LabHost, { address }: LabHost) =>
        closePort(host, { from: address, port: 2377, protocol: 'tcp', target: 'DROP' });
      const others = lab.system.machines.hosts.filter((host) => host !== home);
      const reopeners = await Promise.all(others.flatMap((host) => [close(host, home), close(home, host)]));
      await waitForDown(lab);
      await delay(extraMs);
      for (const reopen of reopeners) await reopen();
    },
  },
  stall: {
    canRunIn: () => true,
    inject: async (lab, extraMs) => {
      const { host } = lab.home;
      await host.pause();
      await (host === lab.manager ? delay(heartbeatTimeoutMs) : waitForDown(lab));
      await delay(extraMs);
      await host.resume();
    },
  },
  reboot: {
    canRunIn: () => true,
    inject: async (lab) => {
      const { host, agent } = lab.home;
      await host.powerOff();
      await agent.end();
      if (host !== lab.manager) await waitForDown(lab);
      await host.start();
      await agent.start();
    },
  },
  'return-at-down': {
    canRunIn: hasSeveralNodes,
    inject: (lab) => cutHost(lab, lab.home.host, 0),
  },
} satisfies Record<string, Fault>;

/** The user reverts each change, because the next fault needs one replica that updates with `stop-first`. */
export const dockerFaults = {
  scale: {
    canRunIn: () => true,
    inject: async (lab, extraMs) => {
      const scaleTo = (Replicas: number) => (spec: any) => Object.assign(spec.Mode.Replicated, { Replicas });
      await waitForSecondTasks(lab, scaleTo(2));
      await delay(extraMs);
      await updateServices(lab, scaleTo(1));
    },
  },
  'start-first': {
    canRunIn: () => true,
    inject: async (lab, extraMs) => {
      await waitForSecondTasks(lab, forceStartFirst);
      await delay(extraMs);
      // After an update to stop-first instead, Swarm can start the new task while the old one stops.
      for (const name of lab.serviceNames)
        await updateWithDocker(lab.manager, name, () => undefined, '&rollback=previous');
    },
  },
} satisfies Record<string, Fault>;

export type FaultKind = keyof typeof outageFaults | keyof typeof dockerFaults;
export const faults: Readonly<Record<FaultKind, Fault>> = { ...outageFaults, ...dockerFaults };
