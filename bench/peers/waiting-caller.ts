// A caller that sends small queries in a loop. Each HTTP request to it returns the longest wait since the
// previous request.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { listenAndPrintPort, readInput } from './startup.ts';

const { url, key, pid } = await readInput<{ url: string; key: string; pid: number }>();
const pauseMs = 5;

/** On a busy machine, CPU time is more informative than the wait itself. */
const readMainThreadCpuMs = (): number =>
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

let maxima = { waitMs: 0, cpuMs: 0 };
const measureQuery = async (): Promise<void> => {
  const [startedAtMs, cpuMsBefore] = [performance.now(), readMainThreadCpuMs()];
  await query();
  maxima = {
    waitMs: Math.max(maxima.waitMs, performance.now() - startedAtMs),
    cpuMs: Math.max(maxima.cpuMs, readMainThreadCpuMs() - cpuMsBefore),
  };
};

let pending = query();
await pending;
listenAndPrintPort(
  createServer(async (_, response) => {
    // The pending query belongs to the period that is ending.
    await pending;
    response.end(JSON.stringify(maxima));
    maxima = { waitMs: 0, cpuMs: 0 };
  }),
);
for (;;) {
  pending = measureQuery();
  await pending;
  await delay(pauseMs);
}
