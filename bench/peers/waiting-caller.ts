// A caller that sends one small query after another, and reports its longest wait since it was last asked.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { listenAndPrintPort, readInput } from './begin.ts';

const { url, key, pid } = await readInput<{ url: string; key: string; pid: number }>();
const pauseMs = 5;

/** On a busy machine this says more than the wait itself. */
const mainThreadCpuMs = (): number =>
  Number(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8').split(' ', 1)[0]) / 1e6;

const query = async (): Promise<void> => {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Bearer ${key}` },
    body: JSON.stringify({ query: '{ serverVersion }' }),
  });
  const text = await response.text();
  if (!text.includes('"serverVersion":"')) throw new Error(text);
};

let longest = { waitMs: 0, cpuMs: 0 };
const measureOne = async (): Promise<void> => {
  const [beganMs, beganCpuMs] = [performance.now(), mainThreadCpuMs()];
  await query();
  longest = {
    waitMs: Math.max(longest.waitMs, performance.now() - beganMs),
    cpuMs: Math.max(longest.cpuMs, mainThreadCpuMs() - beganCpuMs),
  };
};

let pending = query();
await pending;
listenAndPrintPort(
  createServer(async (_, response) => {
    // The query that is waiting now belongs to the period that ends.
    await pending;
    response.end(JSON.stringify(longest));
    longest = { waitMs: 0, cpuMs: 0 };
  }),
);
for (;;) {
  pending = measureOne();
  await pending;
  await delay(pauseMs);
}
