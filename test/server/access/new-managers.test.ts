// Every way to add a manager to an existing cluster requires node:promote, and no other join does.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { changeNode } from '../../support/docker.ts';
import { createEngineApi, type EngineApi, readSwarmSettings } from '../../support/engine-api.ts';
import { restartKilledServer } from '../../support/kill-at-failpoint.ts';
import { startOperation, waitForOperation } from '../../support/operations.ts';
import { createPerform, type Perform, type PerformResult } from '../../support/perform.ts';
import { type Member, type System, startSystem } from '../../support/system.ts';
import { readAuditRecords } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';

const permissions = ['host:join', 'cluster:init', 'fleet:apply', 'operation:undo', 'secret:reveal'];

describe('new managers (SIMULATED engines)', () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-managers-'));
  const failpointFile = join(dir, 'failpoints');
  let system: System;
  let owner: Perform;
  /** Has `permissions`, but may not promote. */
  let joiner: Perform;
  let joinerKey: string;
  let cluster: string;
  let leader: EngineApi;

  const getMember = (index: number): Member => at(system.members, index);
  const readSwarmInfo = async ({ host }: Member) => (await createEngineApi(host).get('/info')).Swarm;
  const createKey = async (name: string, input: Record<string, unknown>): Promise<string> =>
    (await owner('createApiKey', { name, role: 'VIEWER', ...input })).payload.key;
  const performAs = (key: string): Perform => createPerform(system.server.url, key);
  const toJoinInput = (role: string, ...members: Member[]) => ({
    cluster,
    role,
    hosts: members.map(({ hostId }) => ({ host: hostId })),
  });
  const toFleetDocument = (name: string, ...managers: Member[]): string =>
    JSON.stringify({
      skepFleet: 1,
      cluster: name,
      nodes: managers.map(({ host }) => ({ host: host.hostname, role: 'manager' })),
    });

  /** Expects the same refusal from a dry run and a real run, and that the swarm stays as it is. */
  const expectRefusal = async (
    perform: Perform,
    mutation: string,
    input: Record<string, unknown>,
  ): Promise<PerformResult> => {
    const before = await readSwarmSettings(leader);
    const dryRun = await perform(mutation, { ...input, dryRun: true });
    expect(dryRun).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'FORBIDDEN', message: expect.stringContaining('the permission node:promote') },
    });
    const refused = await perform(mutation, input);
    expect(refused).toMatchObject({ state: 'REFUSED', failure: dryRun.failure, steps: [] });
    expect(await readSwarmSettings(leader)).toEqual(before);
    return refused;
  };

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      hosts: 5,
      processes: 'server',
      env: { SKEP_FAILPOINTS: `file:${failpointFile}` },
    });
    owner = performAs(system.server.adminKey);
    joinerKey = await createKey('joiner', { permissions });
    joiner = performAs(joinerKey);
    const { hostId, host } = getMember(0);
    // The first manager of a cluster requires only cluster:init.
    const created = await joiner('initCluster', { host: hostId, name: 'test', advertiseAddr: host.address });
    expect(created.state).toBe('SUCCEEDED');
    cluster = created.clusterId.id;
    leader = createEngineApi(host);
  });
  afterAll(async () => {
    await system?.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  it('refuses a join as a manager, says what to do, and records the refusal', async () => {
    const { id, failure } = await expectRefusal(joiner, 'joinHosts', toJoinInput('MANAGER', getMember(1)));
    expect(failure.hint).toMatch(/^join as a worker.*skep key update joiner .*node:promote/);
    expect(await readSwarmInfo(getMember(1))).toMatchObject({ LocalNodeState: 'inactive' });
    expect(await readAuditRecords(system.graphql, { operation: id })).toMatchObject([
      { phase: 'INTENT', actor: { name: 'joiner' } },
      { phase: 'OUTCOME', outcome: 'REFUSED', failure: { code: 'FORBIDDEN' } },
    ]);
  });

  it('does not accept node:promote for another cluster', async () => {
    const { hostId, host } = getMember(4);
    const other = await owner('initCluster', { host: hostId, name: 'other', advertiseAddr: host.address });
    const { payload } = await owner('createApiKey', {
      name: 'elsewhere',
      grants: [
        { role: 'VIEWER', permissions },
        { role: 'OPERATOR', clusters: [other.clusterId.id] },
      ],
    });
    await expectRefusal(performAs(payload.key), 'joinHosts', toJoinInput('MANAGER', getMember(1)));
  });

  it('refuses the manager token, and still reveals the worker token', async () => {
    const refused = await expectRefusal(joiner, 'revealJoinToken', { cluster, role: 'MANAGER' });
    expect(refused.failure.hint).toMatch(/^the worker token needs no such permission.*node:promote/);
    expect(refused.payload).toEqual({ token: null, command: null });
    const { JoinTokens: tokens } = await leader.get('/swarm');
    expect((await joiner('revealJoinToken', { cluster, role: 'WORKER' })).payload.token).toBe(tokens.Worker);
    const operator = performAs(await createKey('operator', { role: 'OPERATOR', permissions }));
    const { payload } = await operator('revealJoinToken', { cluster, role: 'MANAGER' });
    expect(payload.token).toBe(tokens.Manager);
  });

  it('lists node:promote in the plan of a fleet document, and refuses the document', async () => {
    const document = toFleetDocument('test', getMember(0), getMember(1));
    await expectRefusal(joiner, 'applyFleet', { document });
    const { planFleet } = await system.as(joinerKey)(
      'query($document: String!) { planFleet(document: $document) { steps { permission additionalPermissions } } }',
      { document },
    );
    expect(planFleet.steps).toEqual([{ permission: 'host:join', additionalPermissions: ['node:promote'] }]);
  });

  it('refuses a fleet document with further managers before it creates the cluster', async () => {
    await expectRefusal(joiner, 'applyFleet', {
      document: toFleetDocument('new', getMember(2), getMember(3)),
    });
    expect(await readSwarmInfo(getMember(2))).toMatchObject({ LocalNodeState: 'inactive' });
    const document = toFleetDocument('new', getMember(2));
    expect((await joiner('applyFleet', { document, dryRun: true })).state).toBe('SUCCEEDED');
  });

  it('joins a manager with host:join and node:promote, and repeats that join without node:promote', async () => {
    const promoter = performAs(await createKey('promoter', { permissions: ['host:join', 'node:promote'] }));
    const input = toJoinInput('MANAGER', getMember(1));
    expect((await promoter('joinHosts', input)).state).toBe('SUCCEEDED');
    expect(await readSwarmInfo(getMember(1))).toMatchObject({ ControlAvailable: true });
    expect(await joiner('joinHosts', input)).toMatchObject({
      state: 'SUCCEEDED',
      warnings: expect.arrayContaining([expect.objectContaining({ code: 'ALREADY_MEMBER' })]),
    });
    const document = toFleetDocument('test', getMember(0), getMember(1));
    expect((await joiner('applyFleet', { document })).state).toBe('SUCCEEDED');
    await expectRefusal(joiner, 'joinHosts', toJoinInput('MANAGER', getMember(1), getMember(2)));
  });

  it('refuses to undo a demotion', async () => {
    const { NodeID: nodeId } = await readSwarmInfo(getMember(1));
    const demoted = await owner('demoteNodes', { cluster, nodes: [nodeId] });
    expect(demoted.state).toBe('SUCCEEDED');
    await expectRefusal(joiner, 'undoOperation', { id: demoted.id });
  });

  it('joins a worker without node:promote', async () => {
    expect((await joiner('joinHosts', toJoinInput('WORKER', getMember(2)))).state).toBe('SUCCEEDED');
    expect(await readSwarmInfo(getMember(2))).toMatchObject({
      LocalNodeState: 'active',
      ControlAvailable: false,
    });
  });

  it('does not promote a worker that is joined again as a manager', async () => {
    await expectRefusal(joiner, 'joinHosts', toJoinInput('MANAGER', getMember(2)));
  });

  it('does not add a manager if a member leaves after its repeated join was validated', async () => {
    const member = getMember(2);
    expect((await owner('joinHosts', toJoinInput('MANAGER', member))).state).toBe('SUCCEEDED');
    writeFileSync(failpointFile, 'operation.judged=pause');
    const { id } = await startOperation(system.as(joinerKey), 'joinHosts', toJoinInput('MANAGER', member));
    await until(
      () => readFileSync(system.server.logPath, 'utf8').includes('"failpoint":"operation.judged"'),
      'the join is validated',
    );
    await changeNode(getMember(0).host, (await readSwarmInfo(member)).NodeID, () => ({ Role: 'worker' }));
    await until(
      async () => (await createEngineApi(member.host).post('/swarm/leave')).status === 200,
      'it may leave',
    );
    await until(async () => {
      const { host } = await system.graphql('query($id: ID!) { host(id: $id) { swarm { membership } } }', {
        id: member.hostId,
      });
      return host.swarm.membership !== 'MEMBER';
    }, 'the host has left');
    rmSync(failpointFile);
    expect(await waitForOperation(system.graphql, id)).toMatchObject({
      state: 'FAILED',
      failure: { code: 'FORBIDDEN', message: expect.stringContaining('node:promote') },
    });
    expect(await readSwarmInfo(member)).toMatchObject({ LocalNodeState: 'inactive' });
  });

  it('finishes a repeated join after a restart, without changing the availability', async () => {
    const member = getMember(3);
    await owner('joinHosts', { ...toJoinInput('WORKER', member), availability: 'PAUSE' });
    writeFileSync(failpointFile, 'command.afterSend=kill');
    const hosts = [{ host: member.hostId, labels: [{ key: 'rack', value: '7' }] }];
    const input = { cluster, role: 'MANAGER', availability: 'ACTIVE', hosts };
    await expect(owner('joinHosts', input)).rejects.toThrow('fetch failed');
    rmSync(failpointFile);
    await restartKilledServer(system);
    const { operations } = await system.graphql(
      '{ operations(filter: { action: "joinHosts" }, first: 1) { edges { node { id } } } }',
    );
    expect(await waitForOperation(system.graphql, operations.edges[0].node.id)).toMatchObject({
      state: 'SUCCEEDED',
      warnings: expect.arrayContaining([expect.objectContaining({ code: 'MEMBER_DIFFERS' })]),
    });
    expect((await leader.nodes())[member.host.hostname]).toMatchObject({
      Spec: { Role: 'manager', Availability: 'pause', Labels: { rack: '7' } },
      ManagerStatus: { Reachability: 'reachable' },
    });
  });
});
