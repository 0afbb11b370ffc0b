// A fake swarm, engine and manager agent, for event orders that cannot be provoked in a real engine.
import { expect } from 'vitest';
import { connectFakeAgent, createAgentKey, enrolFakeAgent, type FakeAgent } from './fake-agent.ts';
import type { SecureApp } from './secure-app.ts';
import { until } from './until.ts';

export const clusterId = 'handmadeswarm0000000000001';
export const managerId = 'node0';
/** The first node is the manager. */
export const nodeIds = [managerId, 'node1', 'node2'];

/** Creates an in-memory swarm. Each write to a node gets the next version, as in Raft. */
export const createFakeSwarm = () => {
  let version = 10;
  const nodeStates = new Map(nodeIds.map((id) => [id, { version, value: 0, reachability: 'reachable' }]));
  const node = (id: string) => {
    const {
      version: Index,
      value,
      reachability,
    } = nodeStates.get(id) ?? { version: 0, value: 0, reachability: '' };
    return {
      ID: id,
      Version: { Index },
      CreatedAt: '2026-01-01T00:00:00Z',
      UpdatedAt: '2026-01-01T00:00:00Z',
      Spec: {
        Labels: { value: String(value) },
        Role: id === managerId ? 'manager' : 'worker',
        Availability: 'active',
      },
      Description: { Hostname: `host-${id}` },
      Status: { State: 'ready', Addr: '10.0.0.1' },
      ...(id === managerId
        ? { ManagerStatus: { Leader: true, Reachability: reachability, Addr: '10.0.0.1:2377' } }
        : {}),
    };
  };
  return {
    node,
    write: (id: string) => {
      version += 1;
      const { value = 0 } = nodeStates.get(id) ?? {};
      nodeStates.set(id, { version, value: value + 1, reachability: 'reachable' });
      return value + 1;
    },
    list: () => ({
      swarm: {
        ID: clusterId,
        Version: { Index: 5 },
        CreatedAt: '',
        UpdatedAt: '',
        Spec: {},
        TLSInfo: { TrustRoot: 'root' },
      },
      joinTokenDigests: { worker: 'w', manager: 'm' },
      unlockKeyDigest: null,
      nodes: nodeIds.map(node),
    }),
  };
};

/** Attaches a fake agent that claims to be the manager `nodeId`. */
export const attachManager = async (
  server: SecureApp,
  nodeId: string,
  engineId: string,
  allow = ['ReadCluster', 'UpdateNode'],
): Promise<FakeAgent> => {
  const url = `wss://127.0.0.1:${server.app.port}/agent`;
  const key = await enrolFakeAgent(url, createAgentKey(), await server.createEnrolment(), {
    engineId,
    hostname: engineId,
  });
  const agent = await connectFakeAgent(url, key);
  await agent.attach({ engineId });
  await agent.request('report', {
    agentVersion: '1',
    hostname: engineId,
    bootId: 'boot-1',
    allow,
    addresses: [],
    engine: {
      id: engineId,
      version: '28.5.2',
      apiVersion: '1.51',
      minApiVersion: '1.24',
      operatingSystem: 'Debian',
      kernelVersion: '6',
      osType: 'linux',
      architecture: 'x86_64',
      cpus: 2,
      memoryBytes: 1024,
      storageDriver: 'overlay2',
      labels: [],
    },
    swarm: {
      localState: 'ACTIVE',
      nodeId,
      controlAvailable: true,
      clusterId,
      caDigest: null,
      remoteManagers: [],
    },
  });
  return agent;
};

/** @param seen the state that the agent read after the command, if it reports one. */
export const completeCommand = (agent: FakeAgent, command: string, result: unknown, seen: unknown = null) =>
  agent.request('complete', { command, outcome: 'DONE', result, seen });
export const sendNotice = (agent: FakeAgent, input: object) =>
  agent.request('notice', { gap: false, ...input });

/** Returns a function that yields the commands received since its last call. */
export const createCommandReader = (agent: FakeAgent) => {
  const commands = agent.listen();
  let consumed = 0;
  return (): { id: string; kind: string; trace?: boolean }[] => {
    const fresh = commands.slice(consumed);
    consumed = commands.length;
    return fresh.map(({ id, body, trace = false }) => ({ id, kind: body.kind, trace }));
  };
};

/** Like `createCommandReader`, but yields only the ids of `ReadCluster` commands. */
export const createClusterReadReader = (agent: FakeAgent) => {
  const commands = createCommandReader(agent);
  return (): string[] =>
    commands()
      .filter(({ kind }) => kind === 'ReadCluster')
      .map(({ id }) => id);
};

/**
 * Adopts the cluster as soon as its nodes are known.
 * @param respondToReads responds to the pending reads.
 */
export const adoptFakeSwarm = async (
  server: SecureApp,
  respondToReads: () => Promise<void>,
): Promise<void> => {
  await until(async () => {
    await respondToReads();
    return (await server.graphql('{ nodes { totalCount } }')).nodes.totalCount === nodeIds.length;
  }, 'its nodes are known');
  let state: string | null = null;
  void server
    .graphql(`mutation { adoptCluster(input: { cluster: "${clusterId}" }) { state } }`)
    .then(({ adoptCluster }) => {
      state = adoptCluster.state;
    });
  await until(async () => {
    await respondToReads();
    return state;
  }, 'it is adopted');
  expect(state).toBe('SUCCEEDED');
};
