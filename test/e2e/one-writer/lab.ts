// Starts a fully protected swarm whose databases and control all run on one node, its home.
import { join } from 'node:path';
import type { LabHost } from '../../../lab/host.ts';
import { hasPin } from '../../../shared/service-pins.ts';
import { at } from '../../support/at.ts';
import { callDocker, changeNode, listNodes } from '../../support/docker.ts';
import { engines } from '../../support/engines.ts';
import { createFaultProxy, type FaultProxy } from '../../support/fault-proxy.ts';
import { createPerform } from '../../support/perform.ts';
import { createRandom } from '../../support/random.ts';
import { type Member, type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { type ContainerHistory, startContainerHistory } from './container-history.ts';
import { type RowWriter, startRowWriter } from './row-writer.ts';
import {
  controlName,
  createDataService,
  type DatabaseName,
  getSocketsFolder,
  importPostgres,
  networkName,
} from './services.ts';

/** A swarm has a worker only if that is the home. A home that is a manager begins as the leader. */
export type Layout = { managers: 1 | 3; homeRole: 'worker' | 'manager' };

export type DatabaseLab = {
  system: System;
  home: Member;
  homeNodeId: string;
  /** A manager other than the home, unless the home is the only one. */
  manager: LabHost;
  /** The databases and the control. */
  serviceNames: readonly string[];
  writers: ReadonlyMap<DatabaseName, RowWriter>;
  containers: ContainerHistory;
  /** Disconnects a host from the other hosts and from the server. The returned function reconnects it. */
  disconnect(host: LabHost): Promise<() => Promise<void>>;
  listPinnedServices(): Promise<string[]>;
  stop(): Promise<void>;
};

export const waitTimeoutMs = 180_000;
export const pollIntervalMs = 500;

const setOtherNodes = async (
  { manager, homeNodeId }: DatabaseLab,
  Availability: 'pause' | 'active',
): Promise<void> => {
  for (const { ID } of await listNodes(manager))
    if (ID !== homeNodeId) await changeNode(manager, ID, () => ({ Availability }));
};

const deployServices = async (lab: DatabaseLab, databases: readonly DatabaseName[]): Promise<void> => {
  const { manager, home } = lab;
  await callDocker(manager, 'POST', '/networks/create', { Name: networkName, Driver: 'overlay' });
  await setOtherNodes(lab, 'pause');
  for (const name of [...databases, controlName] as const) await createDataService(manager, home.host, name);
  for (const [name, writer] of lab.writers)
    await until(() => writer.countAcknowledged() > 0, `${name} accepts rows`, waitTimeoutMs);
  await setOtherNodes(lab, 'active');
};

export const startDatabaseLab = async (
  { managers, homeRole }: Layout,
  databases: readonly DatabaseName[],
): Promise<DatabaseLab> => {
  // Agents reach the server through a Unix socket, which a cut of their network would leave intact.
  const proxies = new Map<LabHost, FaultProxy>();
  const system = await startSystem({
    engines,
    hosts: managers + (homeRole === 'worker' ? 1 : 0),
    processes: 'all',
    resolveAgentUrl: async (server, host) => {
      const path = join(/^ws\+unix:(.*)\/server\.sock/.exec(server)?.[1] ?? '', `proxy-${host.index}.sock`);
      const proxy = await createFaultProxy({ path, server, random: createRandom() });
      proxies.set(host, proxy);
      return proxy.url;
    },
  });
  const home = at(system.members, homeRole === 'worker' ? managers : 0);
  const manager = at(system.members, homeRole === 'manager' && managers > 1 ? 1 : 0).host;
  const containers = startContainerHistory(home.host);
  const writers = new Map(
    databases.map((name) => [name, startRowWriter(() => getSocketsFolder(home.host, name))]),
  );
  const stop = async (): Promise<void> => {
    await Promise.all([containers, ...writers.values()].map((poller) => poller.stop()));
    await system.stop().finally(() => Promise.all([...proxies.values()].map((proxy) => proxy.close())));
  };
  try {
    const [cluster] = await Promise.all([system.formSwarm({ managers }), importPostgres(home.host)]);
    const lab: DatabaseLab = {
      system,
      home,
      homeNodeId: (await callDocker<any>(home.host, 'GET', '/info')).Swarm.NodeID,
      manager,
      serviceNames: [...databases, controlName],
      writers,
      containers,
      disconnect: async (host) => {
        proxies.get(host)?.freeze(true);
        await host.cut();
        return async () => {
          await host.heal();
          proxies.get(host)?.freeze(false);
        };
      },
      listPinnedServices: async () =>
        (await callDocker<any[]>(manager, 'GET', '/services'))
          .flatMap(({ Spec }) => (hasPin(Spec) ? Spec.Name : []))
          .sort(),
      stop,
    };
    await deployServices(lab, databases);
    const perform = createPerform(system.server.url, system.server.adminKey);
    const { state, failure } = await perform('updateCluster', { cluster, protection: 'FULL' });
    if (state !== 'SUCCEEDED') throw new Error(`The cluster was not protected: ${failure?.message}`);
    return lab;
  } catch (error) {
    await stop();
    throw error;
  }
};
