// How long a server that has just become active expects its agents back.
import { afterEach, expect, it, vi } from 'vitest';
import { createReconnects } from '../../../server/hosts/agents/reconnects.ts';
import { createManagers } from '../../../server/swarm/clusters/managers/managers.ts';
import { createClock } from '../../../shared/clock.ts';

afterEach(() => void vi.useRealTimers());

it.each([
  { after: 'a restart', isTakeover: false, seconds: 12 },
  { after: 'a takeover', isTakeover: true, seconds: 42 },
])('waits $seconds seconds for an absent agent after $after', ({ isTakeover, seconds }) => {
  vi.useFakeTimers();
  const host = { id: 'absent', status: 'DISCONNECTED' };
  const reconnects = createReconnects({
    hosts: { list: () => [host], find: () => host, onChange: () => undefined } as never,
    isTakeover,
    clock: createClock(),
  });
  vi.advanceTimersByTime(seconds * 1_000 - 1);
  expect(reconnects.isPending(() => true)).toBe(true);
  vi.advanceTimersByTime(1);
  expect(reconnects.isPending(() => true)).toBe(false);
});

it('a demotion waits for the agent of a manager that remains', async () => {
  vi.useFakeTimers();
  const toManager = (id: string, status: string) => ({
    id,
    status,
    membership: { clusterId: 'c', nodeId: id },
    report: { swarm: { nodeId: id, clusterId: 'c', localState: 'ACTIVE', controlAvailable: true } },
  });
  const all = [toManager('leaving', 'CONNECTED'), toManager('remaining', 'DISCONNECTED')];
  const find = (id: string) => all.find((host) => host.id === id);
  const deps = {
    hosts: {
      list: () => all,
      listManagers: () => all,
      listByNode: () => [],
      find,
      onChange: () => undefined,
    } as never,
    agentConnections: {
      get: (id: string) => (id === 'leaving' ? {} : null),
    } as never,
  };
  const reconnects = createReconnects({ ...deps, isTakeover: false, clock: createClock() });
  const managers = createManagers({ ...deps, reconnects });
  const cluster = { id: 'c', adoptedAt: null, nodes: new Map(), split: null } as never;
  expect(managers.whenReconnected(cluster)).toBeNull();
  const waiting = managers.whenReconnected(cluster, ['leaving']);
  expect(waiting).toBeInstanceOf(Promise);
  reconnects.stop();
  await waiting;
});
