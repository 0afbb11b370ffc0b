// A restore lets no machine in whose install command was revoked after the backup. The tests build on each other.
import { randomUUID } from 'node:crypto';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type AgentProcess, readLog, startAgent } from '../../../../../lab/processes.ts';
import { prepareDatabaseEnv } from '../../../../../lab/test-database.ts';
import { at } from '../../../../support/at.ts';
import { readAudit } from '../../../../support/audit-log.ts';
import { postgresLacks } from '../../../../support/database.ts';
import { readShellBlocks } from '../../../../support/doc-commands.ts';
import { createEphemeralFixture, runLeave } from '../../../../support/ephemeral-fixture.ts';
import { createAgentKey, enrolFakeAgent } from '../../../../support/fake-agent.ts';
import { createPerform } from '../../../../support/perform.ts';
import { extractReleaseProgram, releases } from '../../../../support/releases.ts';
import { runServerCommand } from '../../../../support/server-command.ts';
import { until } from '../../../../support/until.ts';
import { type Line, type LineFixture, startLineFixture } from './fixture.ts';

const confirmCommand = at(readShellBlocks('docs/server/backup.md', '## Confirm install commands'), 0).trim();
const suspension = 'is suspended after a restore';
const env: NodeJS.ProcessEnv = {};
let fixture: LineFixture;

beforeAll(async () => {
  fixture = await startLineFixture({ hosts: 5, env });
  const { dir } = fixture.system;
  Object.assign(env, { SKEP_DATA_DIR: join(dir, 'data') }, await prepareDatabaseEnv(dir));
});
afterAll(() => fixture?.stop());

const getDataPath = (name: string): string => join(env.SKEP_DATA_DIR ?? '', name);

const runCommand = async (...args: string[]): Promise<string> => {
  const { code, text } = await runServerCommand(args, { env });
  expect(code, text).toBe(0);
  return text;
};

const backUp = async (): Promise<string> => {
  const file = join(fixture.system.dir, `${randomUUID()}.tar.gz`);
  await runCommand('backup', '--to', file);
  return file;
};

/** @returns the output of the restore. */
const restore = async (file: string, { toNewFolder = false } = {}): Promise<string> => {
  const { server, dir } = fixture.system;
  await server.stop();
  if (toNewFolder) env.SKEP_DATA_DIR = mkdtempSync(join(dir, 'restored-'));
  const output = await runCommand('restore', '--from', file, '--force');
  if (env.SKEP_DATABASE) {
    Object.assign(env, await prepareDatabaseEnv(join(dir, randomUUID())));
    await runCommand('move', '--to', env.SKEP_DATABASE);
  }
  return output;
};

const start = (): Promise<void> => fixture.system.server.start();

const readStates = async (...lines: Line[]): Promise<string[]> => {
  const { enrolments } = await fixture.system.graphql('{ enrolments { id state } }');
  return lines.map((line) => enrolments.find(({ id }: Line) => id === line.id)?.state);
};

/** Creates an install command that only enrols. */
const createPlainLine = async (name?: string): Promise<Line> => {
  const { payload } = await fixture.perform('createEnrolment', { name, minutes: 600, hosts: 20 });
  return { id: payload.enrolment.id, secret: payload.secret };
};

const enrol = ({ secret }: Line) =>
  enrolFakeAgent(fixture.system.server.agentUrl, createAgentKey(), secret, { engineId: null });

const readStatus = ({ stateDir }: AgentProcess): string => readLog(join(stateDir, 'connection-status'));
const waitForRefusal = (agent: AgentProcess, reason: string) =>
  until(() => readStatus(agent).includes(reason), `the agent reports "${reason}"`, 60_000);

it('admits no machine after a restore into a new folder, until an admin confirms', async () => {
  const { system, cluster, manager, perform, skep, problems, boot, takeMachine, listNodes } = fixture;
  const [leaked, valid] = [await fixture.createLine({}, 'leaked'), await fixture.createLine({}, 'valid')];
  const [intruder, newcomer, pending] = [takeMachine(), takeMachine(), takeMachine()];

  const ephemeral = createEphemeralFixture(system, cluster);
  onTestFinished(async () => void (await ephemeral.stop()));
  const returning = await ephemeral.boot((await ephemeral.createLine()).secret);
  expect(await runLeave(returning.agent)).toMatchObject({ code: 0 });
  await ephemeral.waitUntilRemoved(returning);
  await returning.agent.stop();
  returning.env.SKEP_AGENT_BOOT_ID = randomUUID();

  await manager.agent.stop();
  const pendingAgent = await boot(pending, valid);
  await fixture.waitForStatus(pendingAgent, /^waiting ./);
  const backup = await backUp();
  await perform('revokeEnrolment', { id: leaked.id });

  const output = await restore(backup, { toNewFolder: true });
  const [intruderAgent, newcomerAgent] = [await boot(intruder, leaked), await boot(newcomer, valid)];
  await start();
  await Promise.all([manager.agent.start(), returning.agent.start()]);
  for (const agent of [intruderAgent, newcomerAgent, returning.agent])
    await waitForRefusal(agent, suspension);
  await fixture.waitForStatus(pendingAgent, /^waiting .*is suspended after a restore/);
  expect(output).toContain(confirmCommand);
  expect((await fixture.engine.get('/nodes')).length).toBe(1);

  await system.server.stop();
  await start();
  expect((await skep('enrolment ls')).out).toMatch(/leaked +Suspended/);
  const [later, laterHost] = [await fixture.createLine(), takeMachine()];
  await fixture.waitForStatus(await boot(laterHost, later), /^joined$/);
  expect((await fixture.engine.get('/nodes')).length).toBe(2);

  const { nextStep, what } = await problems.waitFor('INSTALL_LINE_SUSPENDED');
  expect({ what, ...nextStep }).toMatchObject({
    what: expect.stringMatching(/^3 /),
    command: confirmCommand,
  });
  expect(await skep('enrolment revoke leaked')).toMatchObject({ code: 0 });
  expect(await problems.runStep(nextStep)).toMatchObject({ code: 0, out: expect.stringContaining(valid.id) });

  for (const agent of [newcomerAgent, pendingAgent]) await fixture.waitForStatus(agent, /^joined$/);
  await ephemeral.waitUntilJoined(returning.hostId);
  await waitForRefusal(intruderAgent, 'has dropped it');
  expect(await listNodes(intruder)).toEqual([]);
  expect(await readStates(leaked, valid)).toEqual(['REVOKED', 'OPEN']);
  await until(async () => !(await problems.find('INSTALL_LINE_SUSPENDED')), 'the problem has ended');
  expect(await readAudit(system.graphql, { action: 'confirmEnrolments', target: valid.id })).toHaveLength(2);
  expect(await skep('enrolment confirm --all')).toMatchObject({
    code: 0,
    err: expect.stringMatching(/no install command is suspended/i),
  });
});

it('confirms only what the caller could have created, and nothing that is revoked', async () => {
  const { system, cluster, perform, skep } = fixture;
  const [labelled, plain] = [await fixture.createLine(), await createPlainLine('twin')];
  const revoked = await createPlainLine('twin');
  const withKey = async (input: Record<string, unknown>) =>
    createPerform(system.server.url, (await perform('createApiKey', input)).payload.key);
  const enroller = await withKey({
    name: 'enroller',
    role: 'VIEWER',
    permissions: ['host:enrol', 'host:join'],
  });
  const clusterAdmin = await withKey({ name: 'cluster admin', role: 'ADMIN', clusters: [cluster] });
  await restore(await backUp(), { toNewFolder: true });
  await start();

  expect((await clusterAdmin('confirmEnrolments', { ids: [plain.id] })).failure?.code).toBe('FORBIDDEN');
  for (const input of [{}, { ids: [plain.id, labelled.id] }])
    expect((await enroller('confirmEnrolments', input)).failure).toMatchObject({
      code: 'FORBIDDEN',
      message: expect.stringContaining('node:label'),
    });
  expect((await perform('confirmEnrolments', { ids: ['twin'] })).failure?.code).toBe('AMBIGUOUS_REFERENCE');
  expect(await perform('confirmEnrolments', { dryRun: true })).toMatchObject({ state: 'SUCCEEDED' });
  expect(await skep('enrolment confirm')).toMatchObject({ code: 2 });
  // A waiting machine retries often, which must not lock out its address.
  for (let attempt = 0; attempt < 30; attempt += 1) await expect(enrol(plain)).rejects.toThrow('NOT_FOUND');

  await perform('revokeEnrolment', { id: revoked.id });
  expect(await enroller('confirmEnrolments', { ids: [plain.id, revoked.id] })).toMatchObject({
    state: 'SUCCEEDED',
    warnings: [{ code: 'NOTHING_CHANGED', message: expect.stringContaining('stays revoked') }],
  });
  expect(await readStates(labelled, plain, revoked)).toEqual(['SUSPENDED', 'OPEN', 'REVOKED']);
  await enrol(plain);
});

it('keeps the agents of releases trying until the confirmation', async () => {
  const { system, perform } = fixture;
  const line = await createPlainLine();
  await restore(await backUp(), { toNewFolder: true });
  await start();
  const agents: AgentProcess[] = [];
  onTestFinished(async () => void (await Promise.all(agents.map((agent) => agent.kill9()))));
  for (const release of releases)
    agents.push(
      await startAgent({
        dir: system.dir,
        host: await system.machines.addHost(),
        server: system.server.agentUrl,
        enrolment: line.secret,
        env: system.machines.clockEnv,
        entry: extractReleaseProgram(release, 'agent.cjs', mkdtempSync(join(system.dir, 'release-'))),
      }),
    );
  const waitForLogs = (text: string) =>
    until(
      () => {
        for (const [index, { logPath }] of agents.entries())
          expect(readLog(logPath), releases[index]).toContain(text);
        return true;
      },
      `each agent logs ${text}`,
      60_000,
    );
  await waitForLogs(suspension);
  await perform('confirmEnrolments', { ids: [line.id] });
  await waitForLogs('"enrolled"');
});

it('keeps the wait through another restore over the same data', async () => {
  const line = await createPlainLine();
  const backup = await backUp();
  await restore(backup, { toNewFolder: true });
  // The server has not started in between.
  expect(await restore(backup)).toContain(confirmCommand);
  await start();
  expect(await readStates(line)).toEqual(['SUSPENDED']);
  expect(await restore(backup)).toContain(confirmCommand);
  await start();
  expect(await readStates(line)).toEqual(['SUSPENDED']);
});

it('makes an agent drop a revoked secret for good', async () => {
  const { system, perform } = fixture;
  const line = await createPlainLine();
  const backup = await backUp();
  await perform('revokeEnrolment', { id: line.id });
  const agent = await fixture.boot(await system.machines.addHost(), line);
  await waitForRefusal(agent, 'has dropped it');
  await agent.stop();

  await restore(backup, { toNewFolder: true });
  await start();
  await perform('confirmEnrolments', { ids: [line.id] });
  // The secret is still in the agent's environment, and the install script has stored it again.
  const secretFile = join(agent.stateDir, 'enrolment');
  writeFileSync(secretFile, line.secret);
  writeFileSync(join(agent.stateDir, 'connection-status'), '');
  await agent.start();
  await waitForRefusal(agent, `the enrolment secret is revoked (enrolment ${line.id})`);
  expect(readFileSync(secretFile, 'utf8')).toBe('');
  expect(await readAudit(system.graphql, { action: 'enrolHost', target: line.id })).toEqual([]);
});

describe.skipIf(postgresLacks('a database in the data folder'))('a restore over existing data', () => {
  it('keeps the later revocations, and suspends nothing', async () => {
    const [joining, plain] = [await fixture.createLine(), await createPlainLine()];
    const [revokedJoining, revokedPlain] = [await fixture.createLine(), await createPlainLine()];
    const backup = await backUp();
    for (const { id } of [revokedJoining, revokedPlain]) await fixture.perform('revokeEnrolment', { id });
    await restore(backup);
    await restore(backup);
    await start();
    expect(await readStates(joining, plain)).toEqual(['OPEN', 'OPEN']);
    expect(await readStates(revokedJoining, revokedPlain)).toEqual(['REVOKED', 'REVOKED']);
  });

  /** @returns a function that puts the database of this moment back, as a restore of that file alone would. */
  const copyDatabase = async (): Promise<() => Promise<void>> => {
    const { server, dir } = fixture.system;
    const folder = join(dir, randomUUID());
    mkdirSync(folder);
    await server.stop();
    copyFileSync(getDataPath('skep.db'), join(folder, 'skep.db'));
    await start();
    return async () => {
      await server.stop();
      copyFileSync(join(folder, 'skep.db'), getDataPath('skep.db'));
    };
  };

  it('suspends if the old database cannot be read', async () => {
    const line = await createPlainLine();
    const backup = await backUp();
    await fixture.system.server.stop();
    writeFileSync(getDataPath('skep.db'), 'damaged'.repeat(1_000));
    expect(await restore(backup)).toContain(confirmCommand);
    await start();
    expect(await readStates(line)).toEqual(['SUSPENDED']);
  });

  it.each(['is started', 'is replaced by a restore'])(
    'suspends if an old copy of the database %s',
    async (next) => {
      const line = await createPlainLine();
      const backup = await backUp();
      const putBack = await copyDatabase();
      await fixture.perform('revokeEnrolment', { id: line.id });
      await putBack();
      if (next !== 'is started') await restore(backup);
      await start();
      expect(await readStates(line)).toEqual(['SUSPENDED']);
    },
  );

  it('suspends if the old data is older than the backup', async () => {
    const line = await createPlainLine();
    const older = await backUp();
    await createPlainLine();
    const newer = await backUp();
    await restore(older, { toNewFolder: true });
    await start();
    await fixture.perform('confirmEnrolments', {});
    await restore(newer);
    await start();
    expect(await readStates(line)).toEqual(['SUSPENDED']);
  });
});
