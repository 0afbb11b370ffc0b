// Steps that the contract tests share: creating a swarm, joining it, and waiting for its state to change.
import { expect, vi } from 'vitest';
import type { Member } from './describe-contract.ts';
import type { EngineNode } from './engine-schemas.ts';

/** The address and port on which a manager listens. */
export const LISTEN = { ListenAddr: '0.0.0.0:2377' } as const;

/** The timeout for changes that take real engines up to a minute. */
const SLOW_MS = 90_000;

/** Waits until the check stops throwing. */
export const until = <T>(check: () => Promise<T> | T, timeoutMs = SLOW_MS): Promise<T> =>
  vi.waitFor(check, { timeout: timeoutMs, interval: 25 });

/** Returns the `address:port` of a manager. */
export const getRemoteAddress = ({ host }: Member): string => `${host.address}:2377`;

/** Returns the current node id of an engine. */
export const getNodeId = async ({ api }: Member): Promise<string> => (await api.info()).Swarm.NodeID;

/** Joins with the token of the role and returns the node id. */
export const joinSwarm = async (
  member: Member,
  manager: Member,
  role: 'Worker' | 'Manager',
  options: { Availability?: string } = {},
): Promise<string> => {
  const { JoinTokens } = await manager.api.swarm();
  const body = {
    ...LISTEN,
    RemoteAddrs: [getRemoteAddress(manager)],
    JoinToken: JoinTokens[role],
    ...options,
  };
  const response = await member.api.call('POST', '/swarm/join', body);
  expect(response).toMatchObject({ status: 200, text: '' });
  return getNodeId(member);
};

/** Creates a swarm that marks unresponsive nodes as Down within seconds, and returns the node id. */
export const initSwarm = async ({ api }: Member): Promise<string> => {
  const response = await api.call('POST', '/swarm/init', LISTEN);
  expect(response.status).toBe(200);
  const { Spec, Version } = await api.swarm();
  const spec = { ...Spec, Dispatcher: { HeartbeatPeriod: 1e9 } };
  expect((await api.call('POST', `/swarm/update?version=${Version.Index}`, spec)).status).toBe(200);
  return JSON.parse(response.text);
};

/** Waits until the manager reports that a node is in a state. */
export const waitForNodeState = (
  manager: Member,
  id: string,
  state: string,
  timeoutMs = SLOW_MS,
): Promise<EngineNode> =>
  until(async () => {
    const node = await manager.api.node(id);
    expect(node.Status.State).toBe(state);
    return node;
  }, timeoutMs);

/**
 * Waits until a node is Ready after its engine was started. Real engines of every version occasionally leave
 * such a node Down for minutes. The fix is the one an operator would use: restart the engine again.
 */
export const waitForRestartedNode = async (manager: Member, member: Member, id: string): Promise<void> => {
  await waitForNodeState(manager, id, 'ready', SLOW_MS / 2).catch(async () => {
    await member.host.stop();
    await member.host.start();
    await waitForNodeState(manager, id, 'ready');
  });
};

/** Updates fields of a node's spec at its current version, and retries after a concurrent update. */
export const updateNodeSpec = async (
  manager: Member,
  id: string,
  changes: Record<string, unknown>,
): Promise<void> => {
  await until(async () => {
    const node = await manager.api.node(id);
    const response = await manager.api.updateNode(id, { ...node.Spec, ...changes }, node.Version.Index);
    expect(response).toMatchObject({ status: 200 });
  });
};

/**
 * Promotes a node, then waits until it is a reachable raft member and its own socket accepts cluster calls.
 */
export const promoteNode = async (manager: Member, member: Member): Promise<void> => {
  const id = await getNodeId(member);
  await updateNodeSpec(manager, id, { Role: 'manager' });
  await until(async () => {
    expect((await manager.api.node(id)).ManagerStatus?.Reachability).toBe('reachable');
    expect((await member.api.call('GET', '/nodes')).status).toBe(200);
  });
};
