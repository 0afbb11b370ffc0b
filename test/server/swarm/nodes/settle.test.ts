// A promotion ends only when the node's own engine works as a manager, whatever its last report says.
import { expect, it, vi } from 'vitest';
import { Failure } from '../../../../server/platform/failure.ts';
import { createRoleSettler } from '../../../../server/swarm/nodes/settle.ts';

it('does not trust the report of a manager whose first start has failed', async () => {
  const read = vi
    .fn()
    .mockRejectedValueOnce(new Failure('NOT_MANAGER', 'This node is not a swarm manager.'))
    .mockRejectedValueOnce(new Failure('NO_LEADER', 'Manager is being prepared'))
    .mockResolvedValue({});
  const settle = createRoleSettler({
    hosts: { findByNode: () => ({ id: 'host', report: { swarm: { controlAvailable: true } } }) },
    agentConnections: new Map([['host', {}]]),
    commands: { read },
  } as any);
  const run = {
    clock: { monotonicMs: () => 0, workTimeoutMs: (ms: number) => ms, delay: async () => undefined },
    signal: new AbortController().signal,
    step: (_name: string, _target: string, work: () => Promise<boolean>) => work(),
  };
  expect(await settle.waitForControl(run as any, 'node', true)).toBe(true);
  expect(read).toHaveBeenCalledTimes(3);
});
