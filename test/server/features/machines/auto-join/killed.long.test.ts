// A machine ends up joined exactly once, with its labels, whichever step a crash or a revocation interrupts.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { restartKilledServer } from '../../../../support/kill-at-failpoint.ts';
import { waitForAgents, waitUntilIdle } from '../../../../support/operations.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine } from '../../../../support/volumes.ts';
import { type LineFixture, startLineFixture } from './fixture.ts';

const serverFailpoints = [
  'enrolment.beforeAnswer=kill',
  'audit.afterIntent=kill',
  'autoJoin.beforeToken=kill',
  'command.beforeSend=kill',
  'command.beforeResult=kill',
  'autoJoin.joined=kill',
  'autoJoin.claimed=kill',
  'command.beforeSend=kill@2',
  'autoJoin.configured=kill',
  'audit.beforeOutcome=kill',
];
const agentFailpoints = ['link.enrolled', 'command.started', 'command.executed'];

const folder = mkdtempSync(join(tmpdir(), 'skep-'));
const failpoints = join(folder, 'failpoints');
let fixture: LineFixture;

beforeAll(async () => {
  fixture = await startLineFixture({
    hosts: serverFailpoints.length + agentFailpoints.length + 3,
    processes: 'server',
    env: { SKEP_FAILPOINTS: `file:${failpoints}` },
  });
});
afterAll(async () => {
  await fixture?.stop();
  rmSync(folder, { recursive: true });
});

it.each(serverFailpoints)('joins once if the server stops at %s', async (failpoint) => {
  const { system } = fixture;
  await waitUntilIdle(system);
  const [line, host] = [await fixture.createLine(), fixture.takeMachine()];
  writeFileSync(failpoints, failpoint);
  const agent = await fixture.boot(host, line);
  await system.server.whenEnded();
  writeFileSync(failpoints, '');
  await restartKilledServer(system);
  await fixture.waitForStatus(agent, /^joined$/);
  await fixture.expectJoinedOnce(host);
  await waitForAgents(system.graphql);
});

it.each(agentFailpoints)('joins once if the agent stops at %s', async (failpoint) => {
  const [line, host] = [await fixture.createLine(), fixture.takeMachine()];
  const file = join(folder, failpoint);
  writeFileSync(file, `${failpoint}=kill`);
  const agent = await fixture.boot(host, line, { SKEP_AGENT_FAILPOINTS: `file:${file}` });
  await agent.whenEnded();
  rmSync(file);
  // The manager lists the node while a second attempt still waits for its response.
  getSimulatedEngine(host).fault({ match: 'POST /swarm/join', kind: 'delay', when: 'after', delayMs: 2_000 });
  await agent.start();
  await fixture.waitForStatus(agent, /^joined$/);
  await fixture.expectJoinedOnce(host);
  await waitUntilIdle(fixture.system);
  const { nodeHistory } = await fixture.system.graphql(
    '{ nodeHistory(first: 5) { edges { node { machineName availability new } } } }',
  );
  const entries = nodeHistory.edges.filter(({ node }: any) => node.machineName === host.hostname);
  expect(entries.map(({ node }: any) => node.availability ?? node.new)).toContain('ACTIVE');
});

it.each([
  ['autoJoin.beforeToken', []],
  [
    'autoJoin.claimed',
    [{ Spec: { Availability: 'drain', Labels: expect.not.objectContaining({ pool: 'web' }) } }],
  ],
])('admits no host if the line is revoked at %s', async (failpoint, nodes) => {
  const countHits = (): number =>
    readFileSync(fixture.system.server.logPath, 'utf8').split(`"${failpoint}"`).length;
  const [line, host, before] = [await fixture.createLine(), fixture.takeMachine(), countHits()];
  writeFileSync(failpoints, `${failpoint}=pause`);
  const agent = await fixture.boot(host, line);
  await until(() => countHits() > before, `the server is at ${failpoint}`);
  await fixture.perform('revokeEnrolment', { id: line.id });
  writeFileSync(failpoints, '');
  await fixture.waitForStatus(agent, /^failed the install command was revoked/);
  expect(await fixture.listNodes(host)).toMatchObject(nodes);
});
