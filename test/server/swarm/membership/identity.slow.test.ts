// Tests that names, history, settings and data follow a host through its nodes, and what a retired host no longer causes.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { readAudit } from '../../../support/audit-log.ts';
import { queryDatabase } from '../../../support/database.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { scrape } from '../../../support/metrics.ts';
import { waitForAgents } from '../../../support/operations.ts';
import { createPerform, type Perform, type PerformResult } from '../../../support/perform.ts';
import { createProblemLog, type ProblemLog } from '../../../support/problem-log.ts';
import { createService, removeServices, writingCommand } from '../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { subscribeSse } from '../../../support/sse.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

const hostFields =
  'name status retiredAt node { id } memberships { nodeId clusterId joinedAt leftAt role availability labels { key value } }';

describe(`the identity of a machine (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let skep: CliRunner;
  let problems: ProblemLog;
  let cluster: string;
  let [manager, returning, dead, removed, sold] = [] as unknown as [Member, Member, Member, Member, Member];

  const nameOf = ({ host }: Member): string => host.hostname;
  const readHost = async ({ hostId }: Member) =>
    (await system.graphql(`query($id: ID!) { host(id: $id) { ${hostFields} } }`, { id: hostId })).host;
  const readNodeId = async ({ host }: Member): Promise<string> =>
    (await createEngineApi(host).get('/info')).Swarm.NodeID;
  const readSpec = async (member: Member) =>
    (await createEngineApi(manager.host).get(`/nodes/${await readNodeId(member)}`)).Spec;
  const succeed = async (mutation: string, input: Record<string, unknown>): Promise<PerformResult> => {
    const result = await perform(mutation, input);
    expect(result, JSON.stringify(result.failure)).toMatchObject({ state: 'SUCCEEDED' });
    return result;
  };
  const listCodes = ({ warnings }: PerformResult): string[] =>
    warnings.map(({ code }: { code: string }) => code);
  const join = (member: Member, input: object = {}) =>
    succeed('joinHosts', { hosts: [{ host: member.hostId }], ...input });
  const joinWithDocker = async ({ host }: Member): Promise<void> => {
    const { JoinTokens } = await createEngineApi(manager.host).get('/swarm');
    const request = {
      ListenAddr: '0.0.0.0:2377',
      JoinToken: JoinTokens.Worker,
      RemoteAddrs: [`${manager.host.address}:2377`],
    };
    expect(await createEngineApi(host).post('/swarm/join', request)).toMatchObject({ status: 200 });
  };
  const waitUntilDown = (id: string) =>
    until(
      async () =>
        (await system.graphql(`{ node(ref: "${id}") { status { state } } }`)).node.status.state === 'DOWN',
      'the node is Down',
    );
  const destroy = async (member: Member): Promise<string> => {
    const nodeId = await readNodeId(member);
    await member.agent.stop();
    await member.host.powerOff();
    await waitUntilDown(nodeId);
    return nodeId;
  };
  const toDocument = (...nodes: object[]): string =>
    JSON.stringify({
      skepFleet: 1,
      cluster: 'test',
      nodes: [{ host: nameOf(manager), role: 'manager' }, ...nodes],
    });
  const planFleet = async (document: string) =>
    (
      await system.graphql(
        'query($document: String!) { planFleet(document: $document) { inSync differences { name path isSkipped } steps { key } } }',
        { document },
      )
    ).planFleet;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 5, env: { SKEP_WEBHOOK_GRACE_SECONDS: '2' } });
    perform = createPerform(system.server.url, system.server.adminKey);
    skep = createAdminCli(system);
    problems = createProblemLog(system, skep);
    cluster = await system.formSwarm();
    const { members } = system;
    [manager, returning, dead, removed, sold] = [
      at(members, 0),
      at(members, 1),
      at(members, 2),
      at(members, 3),
      at(members, 4),
    ];
  });
  afterAll(() => system?.stop());

  it('restores the settings after a decommission, without its drain', async () => {
    const nodes = [nameOf(returning)];
    await succeed('updateNodeLabels', { nodes, set: [{ key: 'zone', value: 'a' }] });
    await succeed('setNodeAvailability', { nodes, availability: 'PAUSE', reason: 'before the rejoin' });
    await succeed('decommissionNodes', { nodes });
    expect(listCodes(await join(returning, { dryRun: true }))).toContain('PREVIOUS_NODE');
    expect((await readHost(returning)).retiredAt).not.toBeNull();
    await join(returning, { restore: true });
    expect(await readSpec(returning)).toMatchObject({ Labels: { zone: 'a' }, Availability: 'pause' });
    const settings = {
      clusterId: cluster,
      role: 'WORKER',
      availability: 'PAUSE',
      labels: [{ key: 'zone', value: 'a' }],
      joinedAt: expect.any(String),
    };
    expect(await readHost(returning)).toMatchObject({
      retiredAt: null,
      memberships: [
        { ...settings, nodeId: await readNodeId(returning), leftAt: null },
        { ...settings, leftAt: expect.any(String) },
      ],
    });
  });

  it('says when there is nothing to restore, and ends a retirement at a join with docker', async () => {
    await succeed('decommissionNodes', { nodes: [nameOf(sold)] });
    expect(listCodes(await join(sold, { restore: true, dryRun: true }))).toContain('NOTHING_TO_RESTORE');
    await joinWithDocker(sold);
    await until(async () => (await readHost(sold)).memberships.length === 2, 'the join is recorded');
    expect((await readHost(sold)).retiredAt).toBeNull();
  });

  it('follows a rejoin with docker while the server was down, with the name and the data', async () => {
    await succeed('setNodeAvailability', { nodes: [nameOf(returning)], availability: 'ACTIVE' });
    const oldId = await readNodeId(returning);
    // Simulated tasks create no volumes.
    system.machines.world?.engines()[1]?.disk.volumes.set('rows', { bytes: 1_024 });
    await createService(manager.host, {
      name: 'db',
      command: writingCommand,
      container: { Mounts: [{ Type: 'volume', Source: 'rows', Target: '/data' }] },
      template: { Placement: { Constraints: [`node.id==${oldId}`] } },
    });
    const findVolume = async () => {
      const { volumes } = await system.graphql(
        '{ volumes { items { name nodeId lastService services { name } } } }',
      );
      return volumes.items.find(({ name }: { name: string }) => name === 'rows');
    };
    await until(
      async () =>
        (await queryDatabase(system.dir, 'SELECT "id" FROM "DataRecord" WHERE "serviceId" IS NOT NULL'))
          .length > 0,
      'the data is known',
    );
    await system.server.stop();
    await removeServices(manager.host);
    await createEngineApi(returning.host).post('/swarm/leave');
    await joinWithDocker(returning);
    await system.server.start();
    await waitForAgents(system.graphql);
    const newId = await readNodeId(returning);
    await until(
      async () => (await readHost(returning)).memberships[0].nodeId === newId,
      'the join is recorded',
    );
    expect((await readHost(returning)).memberships[1]).toMatchObject({
      nodeId: oldId,
      leftAt: expect.any(String),
    });
    await waitUntilDown(oldId);
    await succeed('updateNodeLabels', { nodes: [nameOf(returning)], set: [{ key: 'zone', value: 'b' }] });
    expect((await readSpec(returning)).Labels).toEqual({ zone: 'b' });
    await until(
      async () => expect(await findVolume()).toMatchObject({ nodeId: newId, lastService: 'db' }) ?? true,
      'the data follows',
    );
    expect(await skep('volume ls')).toMatchObject({ code: 0, err: '' });
    expect((await skep(`volume ls --node ${oldId}`)).err).toContain(`skep volume ls --node ${newId}`);
    expect((await problems.waitFor('NODE_STALE')).nextStep.command).toBe(`skep decommission ${oldId}`);
    const { out } = await skep('node ls');
    expect(out).toMatch(new RegExp(`${oldId}.* \\(old node\\) `));
    expect(out).toMatch(new RegExp(`${newId}.* ${nameOf(returning)} +${returning.host.address}`));
    for (const command of ['node rm', 'decommission']) {
      const { code, err } = await skep(`${command} ${nameOf(returning)}`);
      expect(code, err).toBe(2);
      expect(err).toContain(newId);
      expect(err).toContain(`skep node rm ${oldId}`);
    }
    await succeed('removeNodes', { nodes: [oldId] });
    expect((await skep('node ls')).out).toMatch(/ENGINE VERSION\n/);
  });

  it('finds the records of all its nodes by its name, also those of a later node', async () => {
    const name = nameOf(returning);
    const actions = (await readAudit(system.graphql, { target: name })).map(({ action }) => action);
    expect(actions).toEqual(expect.arrayContaining(['decommissionNodes', 'joinHosts', 'removeNodes']));
    expect(await readAudit(system.graphql, { machine: returning.hostId })).toEqual(
      await readAudit(system.graphql, { target: name }),
    );
    const { out } = await skep(`audit --node ${name} --summary`);
    expect(out).toContain('before the rejoin');
    expect(out).toContain(`decommissioned ${name}`);
    expect(out).not.toContain(nameOf(sold));
    const { eventCursor } = await system.graphql('{ eventCursor }');
    const records = subscribeSse(
      system.server.url,
      system.server.adminKey,
      `subscription { auditRecorded(after: "${eventCursor}", filter: { machine: "${name}" }) { record { action } } }`,
    );
    await succeed('decommissionNodes', { nodes: [name] });
    await join(returning);
    await succeed('drainNodes', { nodes: [name] });
    await records.next(({ record }) => record.action === 'drainNodes', 'the drain of the new node');
    records.stop();
  });

  it('never says that a document matches while its named host is Down', async () => {
    await destroy(dead);
    const document = toDocument({ host: nameOf(dead), role: 'worker' });
    expect(await planFleet(document)).toEqual({
      inSync: false,
      differences: [{ name: nameOf(dead), path: 'status', isSkipped: true }],
      steps: [],
    });
    const applied = await skep('fleet apply -', { input: document });
    expect(applied).toMatchObject({ code: 0, out: 'Nothing was changed.\n' });
    expect(applied.err).toContain(`${nameOf(dead)} is Down`);
  });

  it('retires a dead machine, whose silence is then no problem and no alert', async () => {
    const removal = await problems.waitForAlternative('NODE_DOWN', nameOf(dead));
    expect(await problems.runStep(removal)).toMatchObject({ code: 0 });
    // The document of the previous test still names the host.
    const text = expect.stringContaining(`Remove the decommissioned host ${nameOf(dead)} from the document`);
    await until(async () => {
      expect(await problems.list()).toMatchObject([{ kind: 'FLEET_DRIFT', nextStep: { text } }]);
      expect(
        (await system.graphql('{ cluster(id: "test") { fleet { drift { name actual } } } }')).cluster.fleet
          .drift,
      ).toEqual([{ name: nameOf(dead), actual: null }]);
      return true;
    }, 'only the drift is listed');
    await succeed('applyFleet', { document: toDocument() });
    await problems.waitForNone();
    const metrics = await scrape(system.server.url, system.server.adminKey);
    expect(metrics.filter('skep_host_connected', { host: dead.hostId })).toEqual([]);
    expect(metrics.value('skep_host_retired', { host: dead.hostId })).toBe(1);
    expect((await system.graphql(`{ cluster(id: "test") { cleanup { kind } } }`)).cluster.cleanup).toEqual(
      [],
    );
    expect((await skep('host ls')).out).toMatch(new RegExp(`${nameOf(dead)} +Disconnected \\(retired\\)`));
    expect((await skep(`host inspect ${nameOf(dead)}`)).out).toMatch(
      /Retired: .*\n[\s\S]* test +Worker +Active/,
    );
  });

  it('applies a document whose pattern matches dead machines, and offers to forget a removed one', async () => {
    await succeed('removeNodes', { nodes: [await destroy(removed)] });
    await succeed('leaveSwarm', { hosts: [sold.hostId] });
    const document = toDocument({ match: { name: '*' }, role: 'worker' });
    const applied = await succeed('applyFleet', { document });
    expect(applied.warnings.filter(({ code }: { code: string }) => code === 'HOST_SKIPPED')).toMatchObject([
      { target: removed.hostId },
    ]);
    expect(await readSpec(sold)).toMatchObject({ Role: 'worker' });
    expect((await planFleet(document)).differences).toEqual([
      { name: nameOf(removed), path: '', isSkipped: true },
    ]);
    const forgetting = await problems.waitForAlternative('AGENT_SILENT', nameOf(removed));
    expect(await problems.runStep(forgetting)).toMatchObject({ code: 0 });
    expect(await planFleet(document)).toMatchObject({ inSync: true });
    expect(
      (await readAudit(system.graphql, { machine: nameOf(removed) })).map(({ action }) => action),
    ).toEqual(expect.arrayContaining(['joinHosts', 'removeNodes', 'forgetHost']));
  });

  it('forgets a host with its decommission, with both permissions, but not one that has joined again', async () => {
    const permissions = ['node:remove', 'node:availability', 'host:leave'];
    const { payload } = await succeed('createApiKey', { name: 'remover', role: 'VIEWER', permissions });
    const refused = await createPerform(system.server.url, payload.key)('decommissionNodes', {
      nodes: [await readNodeId(sold)],
      forget: true,
    });
    expect(refused.failure).toMatchObject({
      code: 'FORBIDDEN',
      message: expect.stringContaining('host:update'),
    });
    const { nodeId: oldId } = (await readHost(sold)).memberships[1];
    expect(listCodes(await succeed('decommissionNodes', { nodes: [oldId], forget: true }))).toContain(
      'HOST_KEPT',
    );
    expect((await readHost(sold)).retiredAt).toBeNull();
    const forgotten = await skep(`decommission --forget ${nameOf(sold)}`);
    expect(forgotten).toMatchObject({ code: 0, err: expect.stringContaining('AGENT_REMAINS') });
    expect(await readHost(sold)).toBeNull();
    await problems.waitForNone();
  });

  it('derives the same past from the data of an earlier release', async () => {
    const readPast = async () => ({
      hosts: await Promise.all([manager, returning, dead].map(readHost)),
      actions: (await readAudit(system.graphql, { machine: removed.hostId })).map(({ action }) => action),
    });
    const withoutTimes = (past: object): unknown =>
      JSON.parse(
        JSON.stringify(past, (key, value) =>
          key === 'status' ? undefined : /^(left|retired)At$/.test(key) ? value !== null : value,
        ),
      );
    const before = await readPast();
    await system.server.stop();
    for (const sql of [
      'DELETE FROM "HostMembership"',
      'DELETE FROM "FormerHost"',
      'UPDATE "Host" SET "retiredAt" = NULL',
      `DELETE FROM "Setting" WHERE "key" = 'membershipsBackfilled'`,
    ])
      await queryDatabase(system.dir, sql);
    await system.server.start();
    expect(withoutTimes(await readPast())).toEqual(withoutTimes(before));
  });
});
