// Failpoints are refused when misspelt and off by default, and each of them exists in the code and is
// reached.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import * as agent from '../../../agent/failpoints.ts';
import { readLog, startAgent } from '../../../lab/processes.ts';
import * as server from '../../../server/platform/failpoints.ts';
import { at } from '../../support/at.ts';
import { postgresLacks } from '../../support/database.ts';
import { listNodes } from '../../support/docker.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { startGitServer } from '../../support/git/http-server.ts';
import { startOperation, waitForAgents } from '../../support/operations.ts';
import { createPerform } from '../../support/perform.ts';
import { startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const log = { warn: () => undefined };
const root = fileURLToPath(new URL('../../..', import.meta.url));

describe.each([
  { who: 'server', ...server, first: server.failpointNames[0] },
  { who: 'agent', ...agent, first: agent.failpointNames[0] },
])('failpoints of the $who', ({ who, armFailpoints, failpointNames, failpoint, first }) => {
  afterEach(() => armFailpoints(undefined, log));
  const pass = failpoint as (name: string) => Promise<void> | undefined;

  it.each([
    ['nowhere=kill', "unknown failpoint 'nowhere'"],
    [`${first}=explode`, 'is not valid'],
    [`${first}=sleep`, 'is not valid'],
    [`${first}=kill(3)`, 'is not valid'],
    [`${first}=kill@0`, 'is not a probability'],
    [`${first}=kill@1.5`, 'is not a probability'],
    [first, 'is not valid'],
    [`${first}=pause`, 'would never end'],
  ])('refuse %s', (spec, message) => {
    expect(() => armFailpoints(spec, log)).toThrow(message);
  });

  it('do nothing unless they are armed, and nothing at the others', () => {
    for (const name of failpointNames) expect(pass(name)).toBeUndefined();
    armFailpoints(`${first}=throw`, log);
    expect(() => pass(first)).toThrow(`failpoint ${first}`);
    expect(pass(at(failpointNames, 1))).toBeUndefined();
  });

  it('trigger only on the nth hit, or at random, or sleep, and log a warning', async () => {
    const lines: unknown[] = [];
    armFailpoints(`${first}=throw@2; ${at(failpointNames, 1)}=sleep(1); *=note@0.5`, {
      warn: (...line: unknown[]) => void lines.push(line),
    });
    expect(lines).toHaveLength(1);
    expect(JSON.stringify(lines)).toContain('FAILPOINTS ARE ARMED');
    expect(pass(first)).toBeUndefined();
    expect(() => pass(first)).toThrow('failpoint');
    expect(pass(first)).toBeUndefined();
    expect(pass(at(failpointNames, 1))).toBeInstanceOf(Promise);
    lines.length = 0;
    for (let turn = 0; turn < 1_000; turn += 1) pass(at(failpointNames, 2));
    expect(lines.length).toBeGreaterThan(300);
    expect(lines.length).toBeLessThan(700);
  });

  it('are enabled and disabled by a file that names them', () => {
    const folder = mkdtempSync(join(tmpdir(), 'skep-'));
    const file = join(folder, 'failpoints');
    try {
      armFailpoints(`file:${file}`, log);
      expect(pass(first)).toBeUndefined();
      writeFileSync(file, `${first}=throw@2`);
      expect(pass(first)).toBeUndefined();
      expect(() => pass(first)).toThrow('failpoint');
      writeFileSync(file, 'nowhere=throw');
      expect(() => pass(first)).toThrow("unknown failpoint 'nowhere'");
    } finally {
      rmSync(folder, { recursive: true });
    }
    expect(pass(first)).toBeUndefined();
  });

  it('appear in the code, each once', () => {
    const sources = readdirSync(join(root, who), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts') && !path.endsWith('failpoints.ts'))
      .map((path) => readFileSync(join(root, who, path), 'utf8'))
      .join('\n');
    const passed = failpointNames.map((name) => ({ name, times: sources.split(`'${name}'`).length - 1 }));
    expect(passed.filter(({ times }) => times !== 1)).toEqual([]);
  });
});

describe('failpoints, on SIMULATED engines', () => {
  it.skipIf(postgresLacks('a database that the server makes'))(
    'are all reached by a swarm that is formed and changed',
    async () => {
      expect(server.failpointNames.length + agent.failpointNames.length).toBeGreaterThan(25);
      const system = await startSystem({
        processes: 'all',
        engines: { kind: 'simulated', version: '20.10', speed: 10 },
        hosts: 3,
        enrolledHosts: 2,
        env: { SKEP_FAILPOINTS: '*=note', SKEP_WEBHOOK_GRACE_SECONDS: '0' },
        // Slow enough for progress to be saved before the result comes.
        agentEnv: () => ({ SKEP_AGENT_FAILPOINTS: '*=note; command.started=sleep(300)' }),
      });
      try {
        const cluster = await system.formSwarm();
        const nodes = (await listNodes(at(system.members, 0).host)).map(({ ID }) => ID);
        await startOperation(system.graphql, 'updateNodeLabels', {
          cluster,
          nodes,
          set: [{ key: 'l', value: '1' }],
        });
        const perform = createPerform(system.server.url, system.server.adminKey);
        const { payload } = await perform('createEnrolment', { join: { cluster } });
        await system.enrol(at(system.machines.hosts, 2), (options) =>
          startAgent({ ...options, enrolment: payload.secret }),
        );
        await until(
          () => readLog(system.server.logPath).includes('autoJoin.configured'),
          'the install command has joined its host',
        );
        await perform('revealJoinToken', { cluster, role: 'WORKER', reason: 'test' });
        await perform('createWebhook', {
          name: 'w',
          url: 'http://127.0.0.1:9/',
          alarms: ['OPERATION_FAILED'],
          changes: ['LABEL'],
        });
        await perform('updateNodeLabels', { cluster, nodes, set: [{ key: 'reported', value: 'yes' }] });
        // An operation that fails is an alarm that comes of an event.
        for (const engine of system.machines.world?.engines() ?? [])
          engine.fault({ match: 'POST /nodes/*/update', times: 1, kind: 'status', status: 500 });
        await perform('updateNodeLabels', { cluster, nodes, set: [{ key: 'l', value: '2' }] });
        const gitServer = await startGitServer();
        onTestFinished(gitServer.close);
        const origin = await gitServer.createRepository('infra');
        await origin.commit({ 'stack.yml': 'services: {web: {image: bb:1, cap_add: [ALL]}}' });
        await perform('addRepository', { name: 'infra', url: origin.url });
        await perform('followStack', {
          repository: 'infra',
          stacks: [{ stack: 'shop', paths: ['stack.yml'] }],
        });
        const [manager, worker] = [at(system.members, 0), at(system.members, 1).host];
        const engine = createEngineApi(manager.host);
        const { ID, Version, Spec } = (await engine.nodes())[worker.hostname];
        const Labels = { ...Spec.Labels, 'skep.pin.db': 'true' };
        await engine.post(`/nodes/${ID}/update?version=${Version.Index}`, { ...Spec, Labels });
        await worker.cut();
        await until(
          () => readLog(manager.agent.logPath).includes('"failpoint":"pins.reported"'),
          'the pin is held',
          60_000,
        );
        await worker.heal();
        await perform('sealAudit', { before: system.now().toISOString() });
        await system.server.stop();
        await system.server.start();
        await waitForAgents(system.graphql);
        const notReached = (names: readonly string[], paths: readonly string[]): string[] => {
          const lines = paths.map(readLog).join('\n');
          return names.filter((name) => !lines.includes(`"failpoint":"${name}"`));
        };
        await until(
          () => notReached(server.failpointNames, [system.server.logPath]).length === 0,
          'the server has reached each',
        ).catch(() => undefined);
        expect(notReached(server.failpointNames, [system.server.logPath])).toEqual([]);
        const logs = system.members.map(({ agent: { logPath } }) => logPath);
        expect(notReached(agent.failpointNames, logs)).toEqual([]);
      } finally {
        await system.stop();
      }
    },
  );

  it('stop a server at startup when one is misspelt', async () => {
    await expect(
      startSystem({
        processes: 'all',
        engines: { kind: 'simulated', version: '20.10', speed: 10 },
        hosts: 0,
        env: { SKEP_FAILPOINTS: 'audit.afterIntnet=kill' },
      }),
    ).rejects.toThrow("unknown failpoint 'audit.afterIntnet'");
  });
});
