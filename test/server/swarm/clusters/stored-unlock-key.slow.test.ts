// Tests the unlock key that Skep stores for a caller without secret:reveal: who gets it, and when it is deleted.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { applyMigrations } from '../../../../server/platform/database/apply-migrations.ts';
import { type Clock, createClock } from '../../../../shared/clock.ts';
import { listJournaledCommands } from '../../../support/agent-journal.ts';
import { at } from '../../../support/at.ts';
import { ensureRowsFile, postgresLacks, queryDatabase } from '../../../support/database.ts';
import { readShellBlocks } from '../../../support/doc-commands.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { startInProcessServer } from '../../../support/in-process.ts';
import { runKilledAtFailpoint } from '../../../support/kill-at-failpoint.ts';
import { createManualShell, prepare } from '../../../support/manual-shell.ts';
import { waitForAgents } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { readAuditRecords } from '../../../support/transcript.ts';
import { until } from '../../../support/until.ts';
import { waitForProblem } from '../../../support/wait-for-problem.ts';
import { runOnData } from '../../features/admin/key-rotation/support.ts';

const minuteMs = 60_000;
const storedWarning = {
  code: 'UNLOCK_KEY_TO_KEEP',
  message: expect.stringContaining('Skep stores it encrypted'),
};

let system: System;
let owner: Perform;
let admin: Perform;
let adminKey: string;
let manager: Member;
let engine: EngineApi;
let cluster: string;
const keys = new Set<string>();

const start = async (options: Parameters<typeof startSystem>[0]): Promise<void> => {
  system = await startSystem(options);
  owner = createPerform(system.server.url, system.server.adminKey);
  adminKey = (await owner('createApiKey', { name: 'admin', role: 'ADMIN' })).payload.key;
  admin = createPerform(system.server.url, adminKey);
  manager = at(system.members, 0);
  engine = createEngineApi(manager.host);
};
const readEngineKey = async (): Promise<string> => {
  const { UnlockKey } = await engine.get('/swarm/unlockkey');
  keys.add(UnlockKey);
  return UnlockKey;
};
const listSealedKeys = async (): Promise<string[]> =>
  (await queryDatabase(system.dir, 'SELECT "keySealed" FROM "StoredUnlockKey"')).map((row) => row.keySealed);
const waitForDeletion = () => until(async () => (await listSealedKeys()).length === 0, 'the key is deleted');
const waitUntilLocked = ({ hostId }: Member) =>
  until(async () => {
    const { host } = await system.graphql(
      'query($id: ID!) { host(id: $id) { status swarm { localState } } }',
      {
        id: hostId,
      },
    );
    return host.status === 'CONNECTED' && host.swarm?.localState === 'LOCKED';
  }, 'the host is locked');
const restartEngine = async ({ host }: Member): Promise<void> => {
  await host.stop();
  await host.start();
};
const lockManager = async (): Promise<void> => {
  await restartEngine(manager);
  await waitUntilLocked(manager);
};
const waitUntilWritable = () =>
  until(
    async () => (await owner('rotateUnlockKey', { cluster, dryRun: true })).state === 'SUCCEEDED',
    'the cluster can be changed',
  );
const unlockManager = async (unlockKey: string): Promise<void> => {
  const unlocked = await admin('unlockHosts', { hosts: [manager.hostId], unlockKey, waitSeconds: 120 });
  expect(unlocked).toMatchObject({ state: 'SUCCEEDED' });
  await waitUntilWritable();
};
const rotateAsAdmin = async (): Promise<string> => {
  const rotated = await admin('rotateUnlockKey', { cluster });
  expect(rotated).toMatchObject({ state: 'SUCCEEDED', warnings: [storedWarning] });
  expect(await listSealedKeys()).toHaveLength(1);
  return readEngineKey();
};
const updateWithDocker = async (query: string, change: object = {}): Promise<void> => {
  const { Spec, Version } = await engine.get('/swarm');
  const updated = await engine.post(`/swarm/update?version=${Version.Index}${query}`, { ...Spec, ...change });
  expect(updated.status).toBe(200);
};
const rotateWithDocker = () => updateWithDocker('&rotateManagerUnlockKey=true');

describe(`an unlock key that its creator may not read (${enginesLabel})`, () => {
  let aheadMs = 0;
  const clock: Clock = { ...createClock(), now: () => new Date(Date.now() + aheadMs) };
  const restartServer = async (): Promise<void> => {
    await system.server.stop();
    await system.server.start();
    await waitUntilLocked(manager);
  };

  beforeAll(async () => {
    await start({
      engines,
      hosts: 2,
      syncClocks: false,
      launch: (options) => startInProcessServer({ ...options, clock }),
    });
    cluster = await system.formSwarm();
  });
  afterAll(() => system?.stop());

  it('is shown to an owner while the only manager is locked, and never used by Skep', async () => {
    const skep = createAdminCli(system);
    const asAdmin = { env: { SKEP_KEY: adminKey } };
    const enabled = await skep('swarm update --autolock', asAdmin);
    const key = await readEngineKey();
    await lockManager();
    await restartServer();

    expect(await skep('swarm unlock-key -q', asAdmin)).toMatchObject({ code: 5, out: '' });
    const refused = await skep(`swarm unlock --host ${manager.host.hostname}`);
    expect(listJournaledCommands([manager]).map(({ kind }) => kind)).not.toContain('UnlockSwarm');
    const problem = await waitForProblem(system, 'MANAGER_LOCKED');
    const shown = await skep('swarm unlock-key -q');
    expect(shown).toEqual({
      code: 0,
      out: `${key}\n`,
      err: expect.stringMatching(/cannot know whether it was changed after 20.*UNLOCK_KEY_NOT_CONFIRMED/),
    });

    const command = 'skep swarm unlock-key --cluster test';
    expect(enabled).toMatchObject({ code: 0, err: expect.stringContaining('Skep stores it encrypted') });
    expect(refused.err).toContain('UNLOCK_KEY_NEEDED');
    expect(refused.err).toContain(command);
    expect(problem.nextStep.command).toBe(command);
    expect((await skep('cluster advice test')).out).toContain(command);
    expect((await admin('rotateJoinToken', { cluster, role: 'WORKER' })).failure.hint).toContain(command);
    const steps = at(readShellBlocks('docs/nodes/tokens.md', '## Unlock a manager'), 0);
    await prepare(createManualShell(system), `${steps}\nrm stored-key`);
    await waitUntilWritable();
  });

  it('is deleted ten minutes after its first reveal, also after a restart', async () => {
    const key = await rotateAsAdmin();
    aheadMs += 60 * minuteMs;
    expect(await owner('revealUnlockKey', { cluster })).toMatchObject({
      payload: { unlockKey: key },
      warnings: [],
    });
    await lockManager();
    aheadMs += 8 * minuteMs;
    await restartServer();
    expect((await owner('revealUnlockKey', { cluster })).payload.unlockKey).toBe(key);
    await system.server.stop();
    aheadMs += 2 * minuteMs;
    await system.server.start();
    await waitUntilLocked(manager);
    expect(await owner('revealUnlockKey', { cluster })).toMatchObject({
      failure: { code: 'SWARM_LOCKED', hint: expect.not.stringContaining('stored') },
      payload: { unlockKey: null },
    });
    await waitForDeletion();
    await unlockManager(key);

    await rotateAsAdmin();
    await owner('revealUnlockKey', { cluster });
    aheadMs += 10 * minuteMs;
    await waitForDeletion();
  });

  it('is deleted when the key changes or autolock ends, with Skep or with docker', async () => {
    const changes = [
      () => owner('rotateUnlockKey', { cluster }),
      rotateWithDocker,
      () => admin('updateCluster', { cluster, autolock: false }),
      () => updateWithDocker('', { EncryptionConfig: { AutoLockManagers: false } }),
    ];
    for (const change of changes) {
      await rotateAsAdmin();
      await change();
      await waitForDeletion();
      expect((await owner('updateCluster', { cluster, autolock: true })).state).toBe('SUCCEEDED');
      expect((await admin('updateCluster', { cluster, autolock: true })).warnings).toEqual([]);
      expect(await listSealedKeys()).toEqual([]);
    }
  });

  it('is shown only with a warning if docker changed the key unobserved', async () => {
    const outdated = await rotateAsAdmin();
    await manager.agent.stop();
    await rotateWithDocker();
    const current = await readEngineKey();
    await restartEngine(manager);
    await manager.agent.start();
    await waitUntilLocked(manager);
    expect(await owner('revealUnlockKey', { cluster })).toMatchObject({
      payload: { unlockKey: outdated },
      warnings: [{ code: 'UNLOCK_KEY_NOT_CONFIRMED' }],
    });
    await unlockManager(current);
    await waitForDeletion();
  });

  it('is in no backup, not even in its free pages', async () => {
    await rotateAsAdmin();
    const sealed = await listSealedKeys();
    const folder = mkdtempSync(join(system.dir, 'backup-'));
    const archive = join(folder, 'backup.tar.gz');
    expect(await runOnData(system.dir, ['backup', '--to', archive])).toMatchObject({ code: 0 });
    const content = execFileSync('tar', ['-xzOf', archive], { encoding: 'latin1', maxBuffer: 1e9 });
    expect(content).toContain(cluster);
    expect(content.includes(at(sealed, 0))).toBe(false);
    expect(await listSealedKeys()).toEqual(sealed);
  });

  it.skipIf(postgresLacks('a copy before a migration'))('is not in the copy before a migration', async () => {
    const sealed = at(await listSealedKeys(), 0);
    const folder = mkdtempSync(join(system.dir, 'upgrade-'));
    const [file, migrations] = [join(folder, 'skep.db'), join(folder, 'migrations')];
    await queryDatabase(system.dir, 'VACUUM INTO ?', file);
    cpSync('prisma/migrations', migrations, { recursive: true });
    mkdirSync(join(migrations, '29990101000000_later'));
    writeFileSync(
      join(migrations, '29990101000000_later/migration.sql'),
      'CREATE TABLE "Later" ("id" TEXT);',
    );
    const { backup } = await applyMigrations({ file, folder: migrations });
    expect(readFileSync(backup ?? '').includes(sealed)).toBe(false);
    expect(readFileSync(file).includes(sealed)).toBe(true);
  });

  it('is stored after an init with autolock, and deleted when the cluster is dissolved', async () => {
    const { hostId, host } = at(system.members, 1);
    expect((await owner('leaveSwarm', { hosts: [hostId] })).state).toBe('SUCCEEDED');
    const before = await listSealedKeys();
    const input = { host: hostId, name: 'second', advertiseAddr: host.address, autolock: true };
    const created = await admin('initCluster', input);
    expect(created).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'SINGLE_MANAGER' }, storedWarning],
    });
    const second = created.clusterId.id;
    const { UnlockKey } = await createEngineApi(host).get('/swarm/unlockkey');
    keys.add(UnlockKey);
    const phases = (await readAuditRecords(system.graphql, { operation: created.id })).map(
      ({ phase }) => phase,
    );
    expect(phases).toEqual(['INTENT', 'SECRET_READ', 'OUTCOME']);
    const { agent } = at(system.members, 1);
    await agent.stop();
    expect((await owner('revealUnlockKey', { cluster: second })).payload.unlockKey).toBe(UnlockKey);
    await agent.start();
    await waitForAgents(system.graphql);
    const dissolved = await owner('dissolveCluster', {
      cluster: second,
      confirm: 'second',
      waitSeconds: 120,
    });
    expect(dissolved).toMatchObject({ state: 'SUCCEEDED' });
    await until(async () => (await listSealedKeys()).length === before.length, 'the key is deleted');
    expect(await listSealedKeys()).toEqual(before);
  });

  it('survives a rotation of the server’s key, and is deleted when the cluster is forgotten', async () => {
    const key = await rotateAsAdmin();
    await system.server.stop();
    expect(await runOnData(system.dir, ['rotate-key'])).toMatchObject({ code: 0 });
    await system.server.start();
    // The agents refuse the server now, so only the stored key can be returned.
    expect((await owner('revealUnlockKey', { cluster })).payload.unlockKey).toBe(key);
    expect(await owner('forgetCluster', { cluster })).toMatchObject({ state: 'SUCCEEDED' });
    expect(await listSealedKeys()).toEqual([]);
  });

  it('is in no log, journal, record or event', async () => {
    await ensureRowsFile(system.dir);
    const texts = readdirSync(system.dir, { withFileTypes: true, recursive: true })
      .filter((entry) => entry.isFile())
      .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'latin1'));
    expect(texts.some((text) => text.includes('UNLOCK_KEY_NOT_CONFIRMED'))).toBe(true);
    for (const key of keys)
      expect(texts.filter((text) => text.includes(key.slice('SWMKEY-1-'.length)))).toHaveLength(0);
  });
});

describe(`storing a new unlock key (${enginesLabel})`, () => {
  const env: NodeJS.ProcessEnv = {};
  const agentEnv: NodeJS.ProcessEnv = {};
  beforeAll(() => start({ engines, hosts: 1, processes: 'server', env, agentEnv: () => agentEnv }));
  afterAll(() => system?.stop());

  it.each([
    ['initCluster', 'command.beforeResult'],
    ['rotateUnlockKey', 'command.afterResult'],
    ['updateCluster', 'secret.recorded'],
  ])('%s stores it although the server is killed at %s', async (mutation, failpoint) => {
    if (mutation === 'updateCluster') await owner('updateCluster', { cluster, autolock: false });
    const input = {
      initCluster: { host: manager.hostId, advertiseAddr: manager.host.address, autolock: true },
      rotateUnlockKey: { cluster },
      updateCluster: { cluster, autolock: true },
    }[mutation];
    const asAdmin = { ...system, server: { ...system.server, adminKey } };
    const done = await runKilledAtFailpoint(asAdmin, env, failpoint, mutation, input ?? {});
    expect(done).toMatchObject({
      state: 'SUCCEEDED',
      warnings: expect.arrayContaining([expect.objectContaining(storedWarning)]),
    });
    cluster = done.clusterId.id;
    const key = await readEngineKey();
    await lockManager();
    expect((await owner('revealUnlockKey', { cluster })).payload.unlockKey).toBe(key);
    await unlockManager(key);
  });

  it('warns instead if no manager lets Skep read it', async () => {
    await manager.agent.stop();
    agentEnv.SKEP_AGENT_ALLOW = 'reads,UpdateSwarm';
    await manager.agent.start();
    await until(
      async () => (await admin('rotateUnlockKey', { cluster, dryRun: true })).state === 'SUCCEEDED',
      'the agent is back',
    );
    expect(await admin('rotateUnlockKey', { cluster })).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [
        { code: 'UNLOCK_KEY_NOT_STORED', message: expect.stringContaining('does not allow secrets') },
      ],
    });
    await waitForDeletion();
  });
});
