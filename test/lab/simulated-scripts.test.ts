// Runs ordinary and odd shell scripts on a simulated engine. None may block it or flood its reader.

import { get, type IncomingMessage } from 'node:http';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createLogParser } from '../../agent/streams/log-lines.ts';
import { type Machines, startMachines } from '../../lab/machines.ts';
import { at } from '../support/at.ts';
import { callDocker } from '../support/docker.ts';
import { createService } from '../support/services.ts';
import { until } from '../support/until.ts';

type Line = { at: string; stream: number; text: string };
type Task = {
  ServiceID: string;
  CreatedAt: string;
  Status: { State: string; Err?: string; ContainerStatus?: { ContainerID: string } };
};

let machines: Machines;
let serviceCount = 0;

beforeAll(async () => {
  machines = await startMachines({
    engines: { kind: 'simulated', version: '28.5', speed: 1_000 },
    count: 1,
    prefix: 'script',
    isSingleProcess: true,
  });
  const host = at(machines.hosts, 0);
  await callDocker(host, 'POST', '/swarm/init', { ListenAddr: '0.0.0.0:2377', AdvertiseAddr: host.address });
});
afterAll(() => machines?.down());

/** Returns the script's task once it has one of the states. */
const runScript = async (script: string, states = ['running', 'complete', 'failed']): Promise<Task> => {
  const host = at(machines.hosts, 0);
  const id = await createService(host, {
    name: `script-${++serviceCount}`,
    command: ['sh', '-c', script],
    template: { RestartPolicy: { Condition: 'none' } },
  });
  const path = `/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [id] }))}`;
  return until(
    async () =>
      (await callDocker<Task[]>(host, 'GET', path)).find(({ Status }) => states.includes(Status.State)),
    `the task is ${states.join(' or ')}`,
  );
};

/** Reads until the log ends or has `maxLines` lines. */
const readLog = async (task: Task, query: string, maxLines = Number.POSITIVE_INFINITY): Promise<Line[]> => {
  const { socketPath } = at(machines.hosts, 0);
  const path = `/containers/${task.Status.ContainerStatus?.ContainerID}/logs?timestamps=1&${query}`;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ socketPath, path, agent: false }, resolve).once('error', reject);
  });
  expect(response.statusCode).toBe(200);
  const parser = createLogParser({ isTerminal: false, hasDetails: false });
  const lines: Line[] = [];
  for await (const chunk of response) {
    for (const [time, stream, text] of parser.take(chunk)) lines.push({ at: time, stream, text });
    if (lines.length >= maxLines) break;
  }
  return lines.slice(0, maxLines);
};

const expectBoundedLog = async (script: string): Promise<void> => {
  const task = await runScript(script);
  const times = (await readLog(task, 'tail=all')).map((line) => line.at);
  expect(times.length).toBeLessThanOrEqual(100_000);
  expect(times.every((time, index) => time > (times[index - 1] ?? ''))).toBe(true);
  expect((await readLog(task, 'tail=3')).length).toBeLessThanOrEqual(3);
};

describe('the log of a script', () => {
  // Each expected line is its text and its seconds since the start of the task.
  it.each([
    ['echo up; while :; do sleep 5 & wait; echo saved; done', ['up 0', 'saved 5', 'saved 10']],
    ['while true; do echo a; sleep 2 & wait $!; done', ['a 0', 'a 2', 'a 4']],
    ['sleep 3 & sleep 1 & echo a; wait; echo b', ['a 0', 'b 3']],
    ['sleep 3 & echo a; sleep 1 && echo b', ['a 0', 'b 1']],
    ['sleep 1m; echo a; sleep 0.5s; echo b', ['a 60', 'b 60.5']],
    ['while true\ndo\n  echo a # a comment\n  sleep 1\ndone', ['a 0', 'a 1']],
    ['while sleep 2; do echo a; done', ['a 2', 'a 4']],
    ['while :; do echo a; while :; do sleep 1; echo b; done; echo c; done', ['a 0', 'b 1', 'b 2']],
    ['while :; do for n in 1 2; do touch $n; done; echo a; sleep 1; done', ['a 0', 'a 1']],
    [`trap 'echo no; exit 0' TERM; echo "a;  b" c''d`, ['a;  b cd 0']],
    ['echo no > /file; echo no | cat; echo a || echo no; seq 2', ['a 0', '1 0', '2 0']],
    ['while :; do echo a; done', ['a 0', 'a 0.01', 'a 0.02']],
  ])('%j prints %j', async (script, expected) => {
    const task = await runScript(script);
    const lines = await readLog(task, 'follow=1', expected.length);
    const toSeconds = (time: string): number => (Date.parse(time) - Date.parse(task.CreatedAt)) / 1_000;
    expect(lines.map((line) => `${line.text} ${toSeconds(line.at)}`)).toEqual(expected);
  });

  it('separates the streams, and selects by tail and since', async () => {
    const task = await runScript('seq 3; sleep 2; echo bad >&2; echo good; sleep 1; exit 0', ['complete']);
    const read = async (query: string): Promise<string[]> =>
      (await readLog(task, query)).map(({ stream, text }) => `${stream} ${text}`);
    expect(await read('follow=1')).toEqual(['1 1', '1 2', '1 3', '2 bad', '1 good']);
    expect(await read('tail=1')).toEqual(['1 good']);
    expect(await read('tail=0')).toEqual([]);
    expect(await read(`since=${Date.parse(task.CreatedAt) / 1_000 + 1}`)).toEqual(['2 bad', '1 good']);
  });

  it.each([
    ['no sleep', 'while :; do echo a; done'],
    ['an empty loop', 'while :; do :; done'],
    ['a sleep of zero', 'while :; do sleep 0; echo a; done'],
    ['a tiny sleep', 'while :; do sleep 0.0000001; echo a; done'],
    ['a negative sleep', 'while :; do sleep -1; echo a; done'],
    ['a sleep of a variable', 'while :; do sleep $PAUSE; echo a; done'],
    ['a sleep that nothing waits for', 'while :; do sleep 5 & echo a; done'],
    ['an endless sleep', 'while :; do echo a; sleep infinity; done'],
    ['a huge sleep', `while :; do echo a; sleep ${'9'.repeat(400)}; done`],
    ['a loop of empty counts', 'while :; do seq 0; done'],
    ['a huge count', 'seq 1000000000000'],
    ['a loop of huge counts', 'while :; do seq 1000000000000; seq Infinity; done'],
    ['nested loops', `${'while :; do '.repeat(10_000)}echo a${'; done'.repeat(10_000)}`],
    ['loops without an end', 'while :; do echo a; '.repeat(10_000)],
    ['quotes without an end', `echo ${'$('.repeat(50_000)} "'`],
    ['many commands', 'seq 99999; '.repeat(10_000)],
  ])('is bounded with %s', (_, script) => expectBoundedLog(script));

  it('is bounded with any mix of commands', async () => {
    const number = fc.constantFrom('0', '0.0001', '1', '-1', '1e99', '1.2.3', '999999999999', '1d', '$N', '');
    const command = fc.oneof(
      fc.tuple(fc.constantFrom('sleep', 'seq', 'exit'), number).map((words) => words.join(' ')),
      fc.constantFrom('while :; do', 'while :; do echo a', 'echo a', 'done', 'wait', 'if a', 'fi', '(', '"'),
    );
    const separator = fc.constantFrom('; ', '; ', ' & ', ' && ', ' || ', ' | ', '\n', ' ');
    const scripts = fc.array(fc.tuple(command, separator), { size: 'medium', maxLength: 12 });
    await fc.assert(
      fc.asyncProperty(scripts, (parts) => expectBoundedLog(parts.flat().join(''))),
      { numRuns: 40 },
    );
  });

  it('does not block the engine while its reader is stalled', async () => {
    const task = await runScript(`while :; do echo ${'a'.repeat(100_000)}; done`);
    const host = at(machines.hosts, 0);
    const path = `/containers/${task.Status.ContainerStatus?.ContainerID}/logs?follow=1`;
    const response = await new Promise<IncomingMessage>((resolve) => {
      get({ socketPath: host.socketPath, path, agent: false }, resolve);
    });
    expect(await readLog(task, 'follow=1', 200)).toHaveLength(200);
    response.destroy();
  });
});

it.each([
  ['sleep 2 & wait; exit 3', 3],
  ['echo "a; b"; sleep 1.2.3; exit 4', 4],
  ['while :; do sleep 1; exit 5; done', 5],
])('%j exits with %i', async (script, code) => {
  expect((await runScript(script, ['failed'])).Status.Err).toBe(`task: non-zero exit (${code})`);
});
