// The machines, swarm and server on which the model plays.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LabHost } from '../../../lab/host.ts';
import type { EngineKind } from '../../../lab/machines.ts';
import { startServer } from '../../../lab/processes.ts';
import type { Permission } from '../../../shared/permissions.ts';
import { at } from '../../support/at.ts';

import { restartKilledServer } from '../../support/kill-at-failpoint.ts';
import { createPerform } from '../../support/perform.ts';
import { createService, writingCommand } from '../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { type Agents, createAgents, waitForEnrolment } from './agents.ts';
import { dockerAuthor, recordChanges } from './changes.ts';
import { readEngineStateAtRest } from './engine-state.ts';
import { isEphemeral } from './install-command-rules.ts';
import {
  listRunning,
  listRunningHosts,
  listServiceMachines,
  type Machine,
  type Model,
  recordState,
  toMachine,
} from './model.ts';
import type { Author } from './past.ts';
import { type HistoryFeeds, startHistoryFeeds } from './skep-history.ts';

export type MachineLab = {
  system: System;
  model: Model;
  skep: CliRunner;
  feeds: HistoryFeeds;
  agents: Agents;
  /** Returns the key of a viewer who also has these permissions. */
  getKey(permissions: readonly Permission[]): Promise<string>;
  /** Returns the key of a second administrator. */
  getColleagueKey(): Promise<string>;
  /** Describes who sends a mutation. By default, it has a reason that no other one has. */
  createAuthor(key: string, mutation: string | null, reason?: string | null): Author;
  /** Waits until the engines are at rest, and advances the model. Changes that have no author yet are docker's. */
  settle(): Promise<void>;
  /** Kills the server, runs `action` and starts the server again. */
  withoutServer(action?: () => Promise<unknown>): Promise<void>;
  /** Runs `action`, during which the server dies at the failpoint or else afterwards, and starts the server again. */
  killServerAt<T>(failpoint: string, action: () => Promise<T>): Promise<T>;
  waitForAgents(): Promise<unknown>;
  /** Enrols a blank machine. */
  enrol(host: LabHost): Promise<void>;
};

const machineCount = 5;
/** A node is Down after three periods. With one second, those of a busy machine would drop out. */
const heartbeatSeconds = 2;

const createDataService = (manager: LabHost, name: string, constraint: string): Promise<string> =>
  createService(manager, {
    name,
    command: writingCommand,
    container: { Mounts: [{ Type: 'volume', Source: name, Target: '/data' }] },
    template: { Placement: { Constraints: [constraint] } },
  });

/** Forms a swarm of all machines but one. `ledger` is tied to a hostname, and `archive` can run on any worker. */
const formSwarm = async (system: System): Promise<void> => {
  const { members, server } = system;
  const perform = createPerform(server.url, server.adminKey);
  const { host, hostId } = at(members, 0);
  await Promise.all(members.map((member) => member.host.importImage?.()));
  for (const [mutation, input] of Object.entries({
    initCluster: { host: hostId, name: 'test', advertiseAddr: host.address },
    updateCluster: { heartbeatPeriodSeconds: heartbeatSeconds },
    joinHosts: {
      hosts: members
        .slice(1, -1)
        .map((member) => ({ host: member.hostId, labels: [{ key: 'zone', value: 'a' }] })),
    },
  })) {
    const { state, failure } = await perform(mutation, { ...input, waitSeconds: 120 });
    if (state !== 'SUCCEEDED') throw new Error(`${mutation}: ${state} ${failure?.message}`);
  }
  await createDataService(host, 'ledger', `node.hostname==${at(members, 1).host.hostname}`);
  await createDataService(host, 'archive', 'node.role==worker');
};

/** A simulated container writes nothing by itself. */
const writeSimulatedData = (system: System, model: Model): void => {
  for (const { name } of model.state.services)
    for (const { host } of listServiceMachines(model, name)) {
      const volumes = system.machines.world?.engines().find((engine) => engine === host)?.disk.volumes;
      if (!volumes?.has(name)) volumes?.set(name, { bytes: 4_096, createdAt: system.now().toISOString() });
    }
};

const waitForRunningAgents = ({ graphql }: System, model: Model): Promise<boolean> =>
  until(async () => {
    const { hosts } = await graphql('{ hosts(first: 100) { edges { node { id status } } } }');
    return listRunning(model).every((machine) => {
      const host = hosts.edges.find(({ node }: { node: { id: string } }) => node.id === machine.hostId)?.node;
      // The restarted server may already have finished the leave of an ephemeral host.
      return host ? host.status === 'CONNECTED' : isEphemeral(machine);
    });
  }, 'the agents have reconnected');

export const withMachineLab = async <T>(
  engines: EngineKind,
  play: (lab: MachineLab) => Promise<T>,
): Promise<T> => {
  // Without a grace period, a false alarm appears before the next step can hide it.
  const env: NodeJS.ProcessEnv = { SKEP_WEBHOOK_GRACE_SECONDS: '0' };
  // The last of the first machines would be the only one with the server's boot id.
  env.SKEP_OWN_HOST = 'none';
  const system = await startSystem({
    engines,
    hosts: machineCount,
    prefix: 'm',
    processes: 'server',
    env,
    launch: (options) => {
      env.SKEP_FAILPOINTS = `file:${join(options.dir, 'failpoints')}`;
      return startServer(options);
    },
  });
  const agents = createAgents(system);
  let feeds: HistoryFeeds | undefined;
  try {
    system.machines.world?.placeByAddress();
    await formSwarm(system);
    const { server } = system;
    const machines: Machine[] = system.members.map((member) => toMachine(member, member.host.hostname));
    const state = await readEngineStateAtRest(listRunningHosts({ machines }), null);
    const model: Model = {
      machines,
      installCommands: [],
      state,
      homes: new Map(),
      staleHomes: new Map(),
      lastMachines: new Map(),
      outageCounts: new Map(),
      changeList: { changes: [], state, nodeIds: new Map() },
      powerFailures: [],
      blindMoments: [],
    };
    const keys = new Map<string, { name: string; key: string }>();
    const getKey = async (role: string, permissions: readonly Permission[]): Promise<string> => {
      const grant = [role, ...[...permissions].sort()].join();
      const create = createPerform(server.url, server.adminKey);
      const { name = `key-${keys.size + 1}`, key: knownKey } = keys.get(grant) ?? {};
      const key = knownKey ?? (await create('createApiKey', { name, role, permissions })).payload.key;
      keys.set(grant, { name, key });
      return key;
    };
    let requestCount = 0;
    feeds = await startHistoryFeeds(system);
    const lab: MachineLab = {
      system,
      model,
      skep: createAdminCli(system),
      feeds,
      agents,
      getKey: (permissions) => getKey('VIEWER', permissions),
      getColleagueKey: () => getKey('ADMIN', []),
      createAuthor: (key, mutation, reason = `request ${++requestCount}`) => {
        const name = [...keys.values()].find((known) => known.key === key)?.name ?? 'first admin';
        return { actor: { kind: 'API_KEY', name }, reason, mutation };
      },
      settle: async () => {
        const atRest = await readEngineStateAtRest(listRunningHosts(model), model.state);
        recordChanges(model, atRest, dockerAuthor);
        recordState(model, atRest);
        writeSimulatedData(system, model);
      },
      withoutServer: async (action) => {
        await server.kill9();
        model.blindMoments.push({ at: system.now(), cause: 'SERVER_DOWN' });
        await action?.();
        await restartKilledServer(system);
        // On the fast clock, the server waits for its agents for only a second, in which it is still busy with its start.
        if (engines.kind === 'simulated') await waitForRunningAgents(system, model);
      },
      killServerAt: async (failpoint, action) => {
        const file = join(system.dir, 'failpoints');
        writeFileSync(file, `${failpoint}=kill`);
        const result = await action();
        await lab.withoutServer(async () => rmSync(file));
        return result;
      },
      waitForAgents: () => waitForRunningAgents(system, model),
      enrol: async (host) => {
        const { payload } = await createPerform(server.url, server.adminKey)('createEnrolment', {});
        const { agent } = await agents.start(host, payload.secret);
        const { member, name } = await waitForEnrolment(system, host, agent);
        machines.push(toMachine(member, name));
      },
    };
    await lab.settle();
    return await play(lab);
  } finally {
    await feeds?.stop();
    await agents.stop();
    await system.stop();
  }
};
