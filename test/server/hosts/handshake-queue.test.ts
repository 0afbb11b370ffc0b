// Connecting agents are admitted a few hundred at a time, and silent sockets cannot keep their places.
import { expect, it, onTestFinished, vi } from 'vitest';
import { agentLimits } from '../../../server/hosts/agents/admission.ts';
import { createHandshakeQueue, type Handshake } from '../../../server/hosts/agents/handshake-queue.ts';

it('admits fewer than may be unidentified, and the next when one ends or stays silent', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const queue = createHandshakeQueue();
  const started: Handshake[] = [];
  for (let count = 0; count < 5_000; count += 1) queue.add((handshake) => started.push(handshake));
  const places = started.length;
  expect(places).toBeLessThan(agentLimits.unidentified / 2);

  started[0]?.end();
  started[0]?.end();
  await vi.advanceTimersByTimeAsync(0);
  expect(started).toHaveLength(places + 1);

  // All but ten wait for the server, which is not their fault.
  for (const handshake of started.slice(11)) handshake.pendingMessages = 1;
  await vi.advanceTimersByTimeAsync(600);
  expect(started).toHaveLength(places + 11);
});

it('keeps slow peers while handshakes succeed, but not forever', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const queue = createHandshakeQueue();
  const started: Handshake[] = [];
  for (let count = 0; count < 5_000; count += 1) queue.add((handshake) => started.push(handshake));
  const places = started.length;
  const succeedSteadily = async (count: number) => {
    for (let index = 0; index < count; index += 1) {
      started.at(-1)?.succeed();
      await vi.advanceTimersByTimeAsync(400);
    }
  };
  await succeedSteadily(10);
  expect(started).toHaveLength(places + 10);
  await succeedSteadily(3);
  expect(started.length).toBeGreaterThanOrEqual(2 * places);
});
