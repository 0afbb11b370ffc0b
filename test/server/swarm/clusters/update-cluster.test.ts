// Tests the swarm's settings: bad input, partial updates, concurrent external changes, and autolock with its
// key.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { subscribeSse } from '../../../support/sse.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { readAuditRecords } from '../../../support/transcript.ts';
import { until } from '../../../support/until.ts';

describe(`the spec of a swarm (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let api: EngineApi;
  let cluster: string;

  const specOf = async () => (await api.get('/swarm')).Spec;
  const clusterIs = async () =>
    (
      await system.graphql(
        '{ clusters { settings { autolock certificateExpirySeconds heartbeatPeriodSeconds taskHistoryLimit snapshotInterval keepOldSnapshots } unlockKey { fingerprint rotatedAt revealedAt seenAt } reminders { code hint since due } } }',
      )
    ).clusters[0];

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    const [first] = system.members;
    if (!first) throw new Error('a host is needed');
    api = createEngineApi(first.host);
  });
  afterAll(() => system?.stop());

  it('a value that Docker never accepts is bad input, is explained, and is not audited', async () => {
    const before = [await readAuditRecords(system.graphql), await specOf()];
    for (const [input, words] of [
      [{}, 'has no setting to change'],
      [{ certificateExpirySeconds: 3_599 }, 'certificateExpirySeconds: must be at least 3600'],
      [{ heartbeatPeriodSeconds: -1 }, 'heartbeatPeriodSeconds: must be 0 or more'],
      [{ taskHistoryLimit: -2 }, 'taskHistoryLimit: must be -1 or more'],
      [{ snapshotInterval: 0 }, 'snapshotInterval: must be at least 1'],
      [{ keepOldSnapshots: -1 }, 'keepOldSnapshots: must be 0 or more'],
    ] as const) {
      const error = await perform.error('updateCluster', { cluster, ...input });
      expect(error).toMatchObject({ code: 'BAD_USER_INPUT', message: expect.stringContaining(words) });
    }
    expect([await readAuditRecords(system.graphql), await specOf()]).toEqual(before);
  });

  it('changes the specified fields, in Docker’s units, and preserves the rest', async () => {
    const before = await specOf();
    const done = await perform('updateCluster', {
      cluster,
      certificateExpirySeconds: 7_200,
      heartbeatPeriodSeconds: 7,
      taskHistoryLimit: 3,
      reason: 'house rules',
    });
    expect(done).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [],
      targets: [{ kind: 'CLUSTER', id: cluster, state: 'SUCCEEDED' }],
    });
    expect(new Date(done.observedAt).getTime()).toBeGreaterThan(new Date(done.startedAt).getTime());
    expect(await specOf()).toEqual({
      ...before,
      CAConfig: { ...before.CAConfig, NodeCertExpiry: 7_200e9 },
      Dispatcher: { HeartbeatPeriod: 7e9 },
      Orchestration: { TaskHistoryRetentionLimit: 3 },
    });
    expect((await clusterIs()).settings).toEqual({
      autolock: false,
      certificateExpirySeconds: 7_200,
      heartbeatPeriodSeconds: 7,
      taskHistoryLimit: 3,
      snapshotInterval: 10_000,
      keepOldSnapshots: 0,
    });
    const [intent, outcome] = await readAuditRecords(system.graphql, { operation: done.id });
    expect(intent).toMatchObject({ phase: 'INTENT', reason: 'house rules' });
    expect(outcome).toMatchObject({ phase: 'OUTCOME', outcome: 'SUCCEEDED' });
    expect([...(outcome?.changes ?? [])].sort((a: any, b: any) => (a.path < b.path ? -1 : 1))).toEqual([
      { path: `${cluster}.spec.CAConfig.NodeCertExpiry`, old: 7_776_000e9, new: 7_200e9 },
      { path: `${cluster}.spec.Dispatcher.HeartbeatPeriod`, old: 5e9, new: 7e9 },
      { path: `${cluster}.spec.Orchestration.TaskHistoryRetentionLimit`, old: 5, new: 3 },
    ]);
  });

  it('succeeds without a write if nothing changes', async () => {
    const { Version } = await api.get('/swarm');
    const done = await perform('updateCluster', { cluster, taskHistoryLimit: 3 });
    expect(done.state).toBe('SUCCEEDED');
    expect((await api.get('/swarm')).Version).toEqual(Version);
    const [, outcome] = await readAuditRecords(system.graphql, { operation: done.id });
    expect(outcome?.changes).toEqual([]);
  });

  it('concurrent updates, including an external one, do not overwrite each other', async () => {
    const beside = async () => {
      const { Spec, Version } = await api.get('/swarm');
      const labels = { ...Spec, Labels: { by: 'hand' } };
      return (await api.post(`/swarm/update?version=${Version.Index}`, labels)).status;
    };
    const pending = [
      perform('updateCluster', { cluster, taskHistoryLimit: 9 }),
      perform('updateCluster', { cluster, keepOldSnapshots: 2 }),
      perform('updateCluster', { cluster, heartbeatPeriodSeconds: 0 }),
      perform('updateCluster', { cluster, snapshotInterval: 20_000 }),
    ];
    await until(async () => (await beside()) === 200, 'a change by hand is taken');
    for (const done of await Promise.all(pending)) expect(done.state).toBe('SUCCEEDED');
    expect(await specOf()).toMatchObject({
      Labels: { by: 'hand' },
      CAConfig: { NodeCertExpiry: 7_200e9 },
      Orchestration: { TaskHistoryRetentionLimit: 9 },
      Raft: { KeepOldSnapshots: 2, SnapshotInterval: 20_000 },
    });
    // 0 asks for the default, which the managers take only when it is written out.
    expect((await clusterIs()).settings.heartbeatPeriodSeconds).toBe(5);
  });

  it('without autolock there is no unlock key to rotate, and none is revealed', async () => {
    const refused = await perform('rotateUnlockKey', { cluster });
    expect(refused).toMatchObject({ state: 'REFUSED', failure: { code: 'AUTOLOCK_OFF' } });
    const revealed = await perform('revealUnlockKey', { cluster });
    expect(revealed).toMatchObject({ state: 'SUCCEEDED', payload: { unlockKey: null } });
    expect((await clusterIs()).unlockKey).toMatchObject({ fingerprint: null, revealedAt: null });
  });

  it('autolock warns that the key must be saved; the key is revealed, rotated and distinguishable', async () => {
    const on = await perform('updateCluster', { cluster, autolock: true });
    expect(on).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'UNLOCK_KEY_TO_KEEP' }, { code: 'AUTOLOCK_PREVENTS_RECOVERY' }],
    });
    const remindersNow = async () => (await clusterIs()).reminders.map(({ code }: any) => code);
    expect(await remindersNow()).toEqual(['SINGLE_MANAGER', 'UNLOCK_KEY_NOT_KEPT']);
    const first = (await clusterIs()).unlockKey;
    expect(first).toMatchObject({
      fingerprint: expect.stringMatching(/^[0-9a-f]{12}$/),
      rotatedAt: expect.any(String),
      revealedAt: null,
    });
    const revealedKey = await perform('revealUnlockKey', { cluster, reason: 'for the safe' });
    const { UnlockKey } = await api.get('/swarm/unlockkey');
    expect(revealedKey.payload.unlockKey).toBe(UnlockKey);
    expect(
      (await readAuditRecords(system.graphql, { operation: revealedKey.id })).map(({ phase }) => phase),
    ).toEqual(['INTENT', 'SECRET_READ', 'OUTCOME']);
    const revealed = (await clusterIs()).unlockKey;
    expect(revealed).toMatchObject({ fingerprint: first.fingerprint, revealedAt: expect.any(String) });

    expect(await remindersNow()).toEqual(['SINGLE_MANAGER']);

    const rotated = await perform('rotateUnlockKey', { cluster });
    expect(rotated).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'UNLOCK_KEY_TO_KEEP' }],
      payload: {},
    });
    expect((await api.get('/swarm/unlockkey')).UnlockKey).not.toBe(UnlockKey);
    expect(await remindersNow()).toEqual(['SINGLE_MANAGER', 'UNLOCK_KEY_NOT_KEPT']);
    const second = (await clusterIs()).unlockKey;
    expect(second.fingerprint).not.toBe(first.fingerprint);
    expect(Date.parse(second.rotatedAt)).toBeGreaterThan(Date.parse(first.rotatedAt));
  });

  it('an external key rotation is published as an event, and audited as EXTERNAL by its digest', async () => {
    const { fingerprint } = (await clusterIs()).unlockKey;
    const { eventCursor } = await system.graphql('{ eventCursor }');
    const subscriber = subscribeSse(
      system.server.url,
      system.server.adminKey,
      'subscription($after: String) { clusterChanged(after: $after) { changes { path old new } } }',
      { after: eventCursor },
    );
    const { Spec, Version } = await api.get('/swarm');
    expect(
      (await api.post(`/swarm/update?version=${Version.Index}&rotateManagerUnlockKey=true`, Spec)).status,
    ).toBe(200);
    const event = await subscriber.next(
      ({ changes }) => changes.some(({ path }: any) => path === 'unlockKey'),
      'the new key’s fingerprint',
    );
    subscriber.stop();
    const change = event.changes.find(({ path }: any) => path === 'unlockKey');
    expect(change).toMatchObject({ old: fingerprint, new: (await clusterIs()).unlockKey.fingerprint });
    const records = await readAuditRecords(system.graphql, { phase: ['OBSERVED'] });
    const { UnlockKey } = await api.get('/swarm/unlockkey');
    expect(records.at(-1)).toMatchObject({
      action: 'swarmChanged',
      actor: { kind: 'EXTERNAL' },
      changes: [{ path: 'unlockKey' }],
    });
    expect(JSON.stringify(records)).not.toContain(UnlockKey);
  });

  it('only manual changes are audited as EXTERNAL', async () => {
    const observedRecords = await readAuditRecords(system.graphql, { phase: ['OBSERVED'] });
    const changed = observedRecords.flatMap(({ actor, changes }) =>
      actor.kind === 'EXTERNAL' ? changes.map(({ path }: any) => path) : [],
    );
    expect(changed.sort()).toEqual(['spec.Labels.by', 'unlockKey']);
  });

  const simulated = it.skipIf(engines.kind === 'real');
  simulated('a rotation that failed is not taken for the one that was before it in the queue', async () => {
    const engine = system.machines.world?.engines()[0];
    engine?.fault({ match: 'POST /swarm/update', kind: 'delay', delayMs: 300, times: 1 });
    engine?.fault({ match: 'POST /swarm/update', kind: 'die' });
    const rotate = () => perform('rotateUnlockKey', { cluster, waitSeconds: 120 });
    const both = await Promise.all([rotate(), rotate()]);
    engine?.clearFaults();
    const codes = both.map(({ state, failure }) => failure?.code ?? state);
    expect(codes.toSorted()).toEqual(['OUTCOME_UNKNOWN', 'SUCCEEDED']);
  });
});
