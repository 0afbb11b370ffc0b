// A blank machine takes the place of a database's worker, and of a manager.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRequester } from '../../../../../lab/client.ts';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { until } from '../../../../support/until.ts';
import { type ReplacementFixture, startReplacementFixture } from './fixture.ts';

const listCodes = ({ warnings }: Record<string, any>): string[] => warnings.map(({ code }: any) => code);

describe('replaceHost, on simulated engines', () => {
  let fixture: ReplacementFixture;
  let serviceId: string;
  let input: { hostId: string; replacementId: string };

  beforeAll(async () => {
    fixture = await startReplacementFixture(3, { hosts: 4 });
    const { perform, cluster } = fixture;
    await perform('updateNodeLabels', { cluster, nodes: ['m4'], set: [{ key: 'tier', value: 'db' }] });
    serviceId = await fixture.createDatabase('db', 'm4', 'node.hostname==m4');
  });
  afterAll(() => fixture?.system.stop());

  it('is refused while the old machine answers', async () => {
    const { system, perform, findMember, listNodes, waitUntilDown } = fixture;
    const old = findMember('m4');
    const nodeId = at(await listNodes('m4'), 0).ID;
    const refusal = await perform('replaceHost', { hostId: 'm4', replacementId: 'm3' });
    expect(refusal).toMatchObject({ state: 'REFUSED', failure: { code: 'HOST_CONNECTED' } });
    await old.agent.stop();
    await until(
      async () =>
        (await perform('replaceHost', { hostId: 'm4', replacementId: 'm3' })).failure.code ===
        'NODE_NOT_DOWN',
      'only its node answers',
    );
    expect((await perform('replaceHost', { hostId: 'm3', replacementId: 'm4' })).failure.code).toBe(
      'HOST_OFFLINE',
    );
    input = {
      hostId: old.hostId,
      replacementId: (await system.enrol(await system.replaceMachine(old))).hostId,
    };
    await waitUntilDown(nodeId);
  });

  it('is the step of one problem, which takes the place of the old machine’s', async () => {
    const { problems } = fixture;
    expect(await problems.waitFor('HOST_REPLACED')).toMatchObject({
      severity: 'ERROR',
      nextStep: { command: 'skep host replace m4 m4-2' },
    });
    await until(async () => (await problems.listSymptoms('HOST_REPLACED')).includes('db'), 'db is a symptom');
    expect((await problems.list()).filter(({ subject }) => subject.name === 'm4')).toHaveLength(1);
  });

  it('does not name the new host to a key that is limited to the cluster', async () => {
    const { system, cluster, perform, problems } = fixture;
    await problems.waitFor('HOST_REPLACED');
    const { payload } = await perform('createApiKey', {
      name: 'limited',
      role: 'VIEWER',
      clusters: [cluster],
    });
    const fields = 'kind what cause nextStep { text command } alternativeStep { text command }';
    const listed = await createRequester(() => system.server.url, payload.key)(`{ problems { ${fields} } }`);
    expect(listed.problems).toContainEqual(
      expect.objectContaining({ what: 'm4 is gone, and a new host seems to be its replacement' }),
    );
    expect(JSON.stringify(listed)).not.toContain('m4-2');
  });

  it('is suggested by a plain join, which would start the database empty', async () => {
    const join = { cluster: fixture.cluster, hosts: [{ host: 'm4-2' }], dryRun: true };
    expect((await fixture.perform('joinHosts', join)).warnings).toContainEqual({
      code: 'LOCAL_DATA',
      target: serviceId,
      message: expect.stringMatching(/volume db on the old m4.*skep host replace m4 m4-2/),
    });
    expect(listCodes(await fixture.perform('joinHosts', { ...join, availability: 'DRAIN' }))).not.toContain(
      'LOCAL_DATA',
    );
  });

  it('warns before a working member takes the name', async () => {
    const dryRun = await fixture.perform('replaceHost', { hostId: 'm4', replacementId: 'm3', dryRun: true });
    expect(listCodes(dryRun)).toContain('MEMBER_RENAMED');
  });

  it('needs the permissions of its steps before it changes anything', async () => {
    const { system, perform, listNodes } = fixture;
    const permissions = ['host:update', 'node:remove'];
    const { payload } = await perform('createApiKey', {
      name: 'weak',
      grants: [{ role: 'VIEWER', permissions }],
    });
    const { state, failure } = await createPerform(system.server.url, payload.key)('replaceHost', input);
    expect({ state, code: failure.code }).toEqual({ state: 'REFUSED', code: 'FORBIDDEN' });
    for (const name of ['host:join', 'node:label', 'node:availability'])
      expect(failure.message).toContain(name);
    expect(await listNodes('m4')).toHaveLength(1);
  });

  it('tells a viewer all permissions at once', async () => {
    const { system, perform } = fixture;
    const { payload } = await perform('createApiKey', { name: 'viewer', role: 'VIEWER' });
    const { err } = await createAdminCli({ ...system, server: { ...system.server, adminKey: payload.key } })(
      'host replace m4 m4-2 --yes',
    );
    const hint = err.split('\n').find((line) => line.includes('skep key update'));
    for (const name of ['host:update', 'host:join', 'node:remove', 'node:label', 'node:availability'])
      expect(hint).toContain(`permission=${name}`);
  });

  it('leaves the node drained if a script runs it, and no stale node, host or name', async () => {
    const { system, skep, listNodes, listHostNames, countTasks, findMember } = fixture;
    const { code, out, err } = await skep('host replace m4 m4-2 --yes');
    expect({ code, out }, err).toEqual({ code: 0, out: 'm4\n' });
    const kinds = (await system.graphql('{ problems { kind } }')).problems.map(({ kind }: any) => kind);
    expect(kinds).toContain('REPLACEMENT_WITHOUT_DATA');
    expect(kinds).not.toContain('HOST_REPLACED');
    expect(err).toMatch(
      new RegExp(`m4-2 at ${findMember('m4').host.address}, .* install command [0-9a-f]{12}`),
    );
    expect(err).toContain('m4 stays drained, because db would start there without its data');
    const nodes = await listNodes('m4');
    expect(nodes).toMatchObject([
      { Spec: { Role: 'worker', Availability: 'drain', Labels: { tier: 'db' } }, Status: { State: 'ready' } },
    ]);
    expect(await countTasks(serviceId, at(nodes, 0).ID)).toBe(0);
    expect(await listHostNames()).toEqual(['m1', 'm2', 'm3', 'm4']);
    expect((await system.graphql('{ host(id: "m4") { id replaces { id name } } }')).host).toEqual({
      id: input.replacementId,
      replaces: [{ id: input.hostId, name: 'm4' }],
    });
  });

  it('changes nothing when it is repeated with the same names or ids', async () => {
    for (const repeated of [input, { hostId: 'm4', replacementId: 'm4-2' }]) {
      const operation = await fixture.perform('replaceHost', repeated);
      expect(operation).toMatchObject({ state: 'SUCCEEDED', steps: [] });
      expect(listCodes(operation)).toEqual(['LOCAL_DATA']);
    }
    expect((await fixture.skep('host replace m4 m4-2')).err).toContain('Nothing changed.');
    const unknown = await fixture.perform('replaceHost', { hostId: 'm4', replacementId: 'm9' });
    expect(unknown.failure.code).toBe('NOT_FOUND');
  });

  it('refuses to activate the held node, and names the hold instead of suggesting that', async () => {
    const { skep, perform, listNodes } = fixture;
    const refused = await skep('node update --availability active m4 --yes');
    expect(refused.err).toMatch(/db would start there without its data.*accept-move db.*Code: LOCAL_DATA/s);
    const activation = { nodes: ['m4'], availability: 'ACTIVE', dryRun: true };
    const override = { override: ['LOCAL_DATA'], reason: 'restored' };
    expect((await perform('setNodeAvailability', { ...activation, ...override })).state).toBe('SUCCEEDED');
    for (const command of ['swarm join --host m4 --availability active', 'maintenance roll m4 --dry-run']) {
      const { out, err } = await skep(command);
      expect(out + err).toContain('db would start there without its data');
      expect(out + err).not.toContain('--availability active');
    }
    await until(
      async () =>
        (await fixture.problems.find('TASKS_MISSING', 'db'))?.nextStep.text.startsWith('m4 is held back'),
      'the problem of the service names the hold',
    );
    expect(await listNodes('m4')).toMatchObject([{ Spec: { Availability: 'drain' } }]);
  });

  it('starts the database only when its loss is accepted', async () => {
    const { problems, perform, cluster, countTasks, listNodes } = fixture;
    const activation = { cluster, nodes: ['m4'], availability: 'ACTIVE', dryRun: true };
    expect(listCodes(await perform('setNodeAvailability', activation))).toEqual(['LOCAL_DATA']);
    const { severity, alternativeStep } = await problems.waitFor('REPLACEMENT_WITHOUT_DATA');
    expect(severity).toBe('ERROR');
    const nodeId = at(await listNodes('m4'), 0).ID;
    expect(await countTasks(serviceId, nodeId)).toBe(0);
    expect(await problems.runStep(alternativeStep ?? expect.fail('no step'))).toMatchObject({
      code: 0,
      err: '',
    });
    await problems.waitForNone();
    await until(async () => (await countTasks(serviceId, nodeId)) === 1, 'db starts');
  });

  it('replaces a destroyed manager of three with the step of its problem', async () => {
    const { problems, skep, perform, swapMachine, listNodes } = fixture;
    const swapped = await swapMachine('m3');
    const { nextStep } = await until(() => problems.find('HOST_REPLACED', 'm3'), 'the problem is listed');
    expect(nextStep.command).toBe('skep host replace m3 m3-2 --role manager');
    const asWorker = await perform('replaceHost', { ...swapped.input, dryRun: true });
    expect(listCodes(asWorker)).toContain('WAS_MANAGER');
    expect(asWorker.impact).toMatchObject({ managersBefore: 3, managersAfter: 2 });
    const { code, err } = await problems.runStep(nextStep);
    expect(code, err).toBe(0);
    expect(err).not.toMatch(/EVEN_MANAGERS|LOCAL_DATA/);
    expect(await listNodes('m3')).toMatchObject([
      { Spec: { Role: 'manager', Availability: 'active' }, ManagerStatus: { Reachability: 'reachable' } },
    ]);
    await problems.waitForNone();
    expect((await skep('problems')).code).toBe(0);
  });

  it('lists a replaced manager that is started again, until its agent has stopped', async () => {
    const { system, problems, perform, findMember, listNodes, waitUntilDown } = fixture;
    const old = findMember('m2');
    await old.agent.stop();
    await old.host.powerOff();
    const fresh = await system.enrol(await system.machines.addHost());
    await waitUntilDown(at(await listNodes('m2'), 0).ID);
    const input = { hostId: old.hostId, replacementId: fresh.hostId, role: 'MANAGER', waitSeconds: 120 };
    expect(await perform('replaceHost', input)).toMatchObject({ state: 'SUCCEEDED' });
    await old.host.start();
    await old.agent.start();
    const { what, nextStep } = await problems.waitFor('HOST_REJECTED');
    expect(what).toBe('the old machine of m2 is back');
    expect(nextStep.command).toMatch(/docker swarm leave --force.*disable --now skep-agent/);
    await callDocker(old.host, 'POST', '/swarm/leave?force=true');
    await old.agent.stop();
    await problems.waitForNone();
  });

  it('starts no waiting database on a manager that is demoted in order to leave', async () => {
    const { system, cluster, perform, createDatabase, countTasks, listNodes } = fixture;
    const id = await createDatabase('archive', 'm4', 'node.role==worker');
    expect((await perform('drainNodes', { nodes: ['m4'] })).state).toBe('SUCCEEDED');
    await until(async () => {
      const { service } = await system.graphql(
        `{ service(cluster: "${cluster}", id: "${id}") { tasks { state } } }`,
      );
      return service.tasks.some(({ state }: any) => state === 'PENDING');
    }, 'archive waits for a worker');
    const leave = { hosts: ['m3'], override: ['NO_FAULT_TOLERANCE'], reason: 'sold' };
    expect((await perform('leaveSwarm', leave)).state).toBe('SUCCEEDED');
    const node = at(await listNodes('m3'), 0);
    expect(await countTasks(id, node.ID)).toBe(0);
    expect(node.Spec).toMatchObject({ Role: 'worker', Availability: 'active' });
  });
});
