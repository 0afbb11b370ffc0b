// Tests locked managers: how they are shown, and unlocking with a key that comes from another manager or the
// caller, is wrong, or was rotated while they were offline. A supplied key must never be stored.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { listJournaledCommands } from '../../../support/agent-journal.ts';
import { ensureRowsFile } from '../../../support/database.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { startOperation, waitForAgents, waitForOperation } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { readAuditRecords } from '../../../support/transcript.ts';
import { until } from '../../../support/until.ts';

const wrong = `SWMKEY-1-${'A'.repeat(43)}`;

describe(`unlocking managers (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let members: Member[];
  const keys = new Set([wrong]);

  const member = (n: number): Member => {
    const found = members[n];
    if (!found) throw new Error(`no member ${n}`);
    return found;
  };
  const api = (n: number): EngineApi => createEngineApi(member(n).host);
  const stateOf = async (n: number) => (await api(n).get('/info')).Swarm;
  const hostOf = async (n: number) =>
    (
      await system.graphql('query($id: ID!) { host(id: $id) { swarm { localState nodeId } } }', {
        id: member(n).hostId,
      })
    ).host;
  const clusterIs = async () =>
    (
      await system.graphql(
        'query($id: ID!) { cluster(id: $id) { state watcher { trouble stale } quorum { advice reachable } } }',
        { id: cluster },
      )
    ).cluster;
  const unlock = (input: Record<string, unknown>) => perform('unlockHosts', { waitSeconds: 120, ...input });
  const restart = async (...which: number[]) => {
    await Promise.all(which.map((n) => member(n).host.stop()));
    await Promise.all(which.map((n) => member(n).host.start()));
    for (const n of which)
      await until(async () => (await hostOf(n)).swarm?.localState === 'LOCKED', `host ${n} shows as locked`);
  };
  const reachable = (count: number) =>
    until(
      async () => {
        const nodes: any[] = await api(0).get('/nodes');
        return (
          nodes.filter(({ ManagerStatus }) => ManagerStatus?.Reachability === 'reachable').length === count
        );
      },
      `${count} managers are reachable`,
      60_000,
    );

  beforeAll(async () => {
    system = await startSystem({
      processes: 'server',
      engines: engines.kind === 'simulated' ? { ...engines, speed: 6 } : engines,
      hosts: 4,
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    members = [...system.members];
    const init = await perform('initCluster', {
      host: member(0).hostId,
      name: 'test',
      advertiseAddr: member(0).host.address,
      autolock: true,
    });
    cluster = init.clusterId.id;
    const joined = await perform('joinHosts', {
      cluster,
      hosts: [1, 2].map((n) => ({ host: member(n).hostId })),
      role: 'MANAGER',
      waitSeconds: 120,
    });
    if (joined.state !== 'SUCCEEDED') throw new Error(JSON.stringify(joined));
    keys.add((await api(0).get('/swarm/unlockkey')).UnlockKey);
  });
  afterAll(() => system?.stop());

  it('a malformed unlock key is bad input, is not echoed, and is not audited', async () => {
    const before = await readAuditRecords(system.graphql);
    const error = await perform.error('unlockHosts', { hosts: [member(1).hostId], unlockKey: 'opensesame' });
    expect(error.code).toBe('BAD_USER_INPUT');
    expect(error.message).not.toContain('opensesame');
    const other = await perform('initCluster', { host: member(3).hostId, name: 'other' });
    expect(other.state).toBe('SUCCEEDED');
    const two = await perform.error('unlockHosts', { hosts: [member(1).hostId, member(3).hostId] });
    expect(two.code).toBe('BAD_USER_INPUT');
    expect(await readAuditRecords(system.graphql)).toHaveLength(before.length + 2);
  });

  it('a locked manager is shown as locked, and no operation that needs its engine starts', async () => {
    const { NodeID } = await stateOf(1);
    await restart(1);
    expect(await hostOf(1)).toMatchObject({ swarm: { localState: 'LOCKED', nodeId: null } });
    await until(
      async () => /skep swarm unlock --host/.test((await clusterIs()).quorum.advice ?? ''),
      'the advice says so',
    );
    const refused = await perform('initCluster', { host: member(1).hostId, advertiseAddr: '10.0.0.1' });
    expect(refused).toMatchObject({ state: 'REFUSED', failure: { code: 'SWARM_LOCKED' } });

    const failed = await unlock({ hosts: [member(1).hostId], unlockKey: wrong });
    expect(failed).toMatchObject({ state: 'FAILED', failure: { code: 'UNLOCK_KEY_INVALID' } });
    expect((await stateOf(1)).LocalNodeState).toBe('locked');

    const done = await unlock({ hosts: [0, 1].map((n) => member(n).hostId), reason: 'after a restart' });
    expect(done).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'NOT_LOCKED', target: member(0).hostId }],
      targets: [{ state: 'SUCCEEDED' }, { state: 'SUCCEEDED' }],
    });
    expect(done.steps.map(({ target }: any) => target)).toEqual([member(1).hostId, member(1).hostId]);
    expect(await stateOf(1)).toMatchObject({ LocalNodeState: 'active', NodeID });
    const phases = (await readAuditRecords(system.graphql, { operation: done.id })).map(({ phase }) => phase);
    expect(phases).toEqual(['INTENT', 'SECRET_READ', 'OUTCOME']);
  });

  it('a manager that was offline during a key rotation needs the previous key from the caller', async () => {
    const { UnlockKey: old } = await api(0).get('/swarm/unlockkey');
    await reachable(3);
    await member(2).host.stop();
    await reachable(2);
    const rotated = await until(async () => {
      const done = await perform('rotateUnlockKey', { cluster, dryRun: true });
      return done.warnings.length === 2 ? done : null;
    }, 'the manager is known to be away');
    expect(rotated.warnings.map(({ code }: any) => code)).toEqual([
      'UNLOCK_KEY_TO_KEEP',
      'OLD_UNLOCK_KEY_TO_KEEP',
    ]);
    expect((await perform('rotateUnlockKey', { cluster })).state).toBe('SUCCEEDED');
    keys.add((await api(0).get('/swarm/unlockkey')).UnlockKey);
    await member(2).host.start();
    await until(async () => (await hostOf(2)).swarm?.localState === 'LOCKED', 'it is locked');
    const failed = await unlock({ hosts: [member(2).hostId] });
    expect(failed).toMatchObject({ state: 'FAILED', failure: { code: 'UNLOCK_KEY_INVALID' } });
    expect(failed.failure.hint).toContain('use the old key');
    const input = { hosts: [member(2).hostId], unlockKey: old, idempotencyKey: 'once' };
    const done = await unlock(input);
    expect(done).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(await unlock(input)).toMatchObject({ id: done.id });
    const [intent, ...others] = await readAuditRecords(system.graphql, { operation: done.id });
    expect(intent?.input).toMatchObject({ hosts: [member(2).hostId], unlockKey: '[redacted]' });
    expect(others.map(({ phase }) => phase)).toEqual(['OUTCOME']);
    await reachable(3);
  });

  it('two of three locked: the quorum is lost at once, and advice and refusals name the command', async () => {
    const { UnlockKey } = await api(0).get('/swarm/unlockkey');
    await until(async () => (await clusterIs()).state === 'HEALTHY', 'the cluster is healthy', 60_000);
    await restart(1, 2);
    const command = `skep swarm unlock --host ${member(1).host.hostname} --host ${member(2).host.hostname}`;
    // As soon as the agents have reported it, and long before the third manager gives its leader up.
    await until(async () => (await clusterIs()).state === 'QUORUM_LOST', 'it is seen', 2_000);
    const { quorum } = await clusterIs();
    expect(quorum.reachable).toBe(1);
    expect(quorum.advice).toContain(command);
    expect(quorum.advice).not.toContain('election');
    const refused = await perform('rotateJoinToken', { cluster, role: 'WORKER' });
    expect(refused).toMatchObject({ state: 'REFUSED', failure: { code: 'SWARM_LOCKED' } });
    expect(refused.failure.hint).toContain(command);
    expect(await unlock({ hosts: [1, 2].map((n) => member(n).hostId), unlockKey: UnlockKey })).toMatchObject({
      state: 'SUCCEEDED',
    });
    await until(async () => (await clusterIs()).state === 'HEALTHY', 'it is healthy again', 60_000);
    await reachable(3);
  });

  it('with no manager unlocked, the caller supplies the key and all return together', async () => {
    const { UnlockKey } = await api(0).get('/swarm/unlockkey');
    // Until each manager has got the new key it is locked with the one of before.
    await until(async () => (await clusterIs()).watcher.stale === false, 'the cluster is read');
    const ids = await Promise.all([0, 1, 2].map(async (n) => (await stateOf(n)).NodeID));
    await restart(0, 1, 2);
    await until(async () => /unlock/.test((await clusterIs()).watcher.trouble ?? ''), 'the cluster says why');
    expect((await clusterIs()).state).toBe('UNREACHABLE');
    const hosts = [0, 1, 2].map((n) => member(n).hostId);
    const blocked = await perform('rotateJoinToken', { cluster, role: 'WORKER' });
    expect(blocked).toMatchObject({ state: 'REFUSED', failure: { code: 'SWARM_LOCKED' } });
    const needed = await unlock({ hosts });
    expect(needed).toMatchObject({ state: 'REFUSED', failure: { code: 'UNLOCK_KEY_NEEDED' } });
    const done = await unlock({ hosts, unlockKey: ` ${UnlockKey}\n`, reason: 'the power was away' });
    expect(done).toMatchObject({ state: 'SUCCEEDED', failure: null });
    for (const [n, NodeID] of ids.entries())
      expect(await stateOf(n)).toMatchObject({ LocalNodeState: 'active', NodeID });
    await until(async () => (await clusterIs()).state === 'HEALTHY', 'the cluster is healthy again', 60_000);
  });

  it('a server that is killed midway stores no key, and reports what it observes', async () => {
    const { UnlockKey } = await api(0).get('/swarm/unlockkey');
    await reachable(3);
    await restart(1);
    const sent = (): number =>
      listJournaledCommands([member(1)]).filter(({ kind }) => kind === 'UnlockSwarm').length;
    const before = sent();
    const operation = await startOperation(system.graphql, 'unlockHosts', {
      hosts: [member(1).hostId],
      unlockKey: UnlockKey,
    });
    await until(() => sent() > before, 'the agent has it');
    await system.server.kill9();
    await system.server.start();
    await waitForAgents(system.graphql);
    const done = await waitForOperation(system.graphql, operation.id);
    expect(['SUCCEEDED', 'FAILED']).toContain(done.state);
    if (done.state === 'FAILED') expect(done.failure.code).toBe('INTERRUPTED');
    else expect((await stateOf(1)).LocalNodeState).toBe('active');
  });

  it('no supplied key appears in any file of the server or an agent, or is echoed', async () => {
    const serialized = JSON.stringify([
      await readAuditRecords(system.graphql),
      await system.graphql(
        '{ operations(first: 100) { edges { node { failure { message hint } steps { name detail } warnings { message } } } } }',
      ),
    ]);
    const rows = await ensureRowsFile(system.dir);
    const files = readdirSync(system.dir, { withFileTypes: true, recursive: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    expect(files.some((file) => file.endsWith(rows))).toBe(true);
    const texts = [serialized, ...files.map((file) => readFileSync(file, 'latin1'))];
    expect(texts.some((text) => text.includes('UnlockSwarm'))).toBe(true);
    for (const key of keys)
      for (const part of [key, key.slice('SWMKEY-1-'.length)])
        expect(texts.filter((text) => text.includes(part))).toHaveLength(0);
  });

  it('the audit log has no EXTERNAL record', async () => {
    const observedRecords = await readAuditRecords(system.graphql, { phase: ['OBSERVED'] });
    expect(observedRecords.filter(({ actor }) => actor.kind === 'EXTERNAL')).toEqual([]);
  });
});
