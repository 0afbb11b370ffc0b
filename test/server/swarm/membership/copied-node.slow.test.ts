// A machine that was copied with its swarm state runs the node of its original, and a removed node can come back.

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { checkConsoleExamples } from '../../../support/console-examples.ts';
import { createEngineApi, readSwarmSettings } from '../../../support/engine-api.ts';
import { startIdleStopwatch } from '../../../support/idle-time.ts';
import { createManualShell } from '../../../support/manual-shell.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createProblemLog, type ProblemLog } from '../../../support/problem-log.ts';
import { createService, listRunningTasks } from '../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { listRootFields } from '../../access/selections.ts';

const speed = 10;

describe('a node that two hosts report', () => {
  let system: System;
  let perform: Perform;
  let skep: CliRunner;
  let problems: ProblemLog;
  let cluster: string;
  let original: Member;
  let copy: Member;
  let nodeId: string;
  let labelOperationId: string;

  const getManagerApi = () => createEngineApi(at(system.members, 0).host);
  const readSwarm = async ({ host }: Member) => (await createEngineApi(host).get('/info')).Swarm;
  const readHost = async ({ hostId }: Member) =>
    (await system.graphql('query($id: ID!) { host(id: $id) { status swarm { nodeId } } }', { id: hostId }))
      .host;
  const isHealthy = async (): Promise<boolean> =>
    (await system.graphql('query($id: ID!) { cluster(id: $id) { isHealthy } }', { id: cluster })).cluster
      .isHealthy;
  const cloneOriginal = async (): Promise<void> => {
    await copy.host.cloneFrom(original.host);
    await until(async () => (await readHost(copy)).swarm?.nodeId === nodeId, 'the copy reports the node');
  };
  const stopAgent = async (member: Member): Promise<void> => {
    await member.agent.stop();
    await until(async () => (await readHost(member)).status === 'DISCONNECTED', 'the agent is away');
  };
  const expectOnlyCopyLeft = async (settings: unknown): Promise<void> => {
    expect((await readSwarm(copy)).LocalNodeState).toBe('inactive');
    expect((await readSwarm(original)).NodeID).toBe(nodeId);
    expect(await readSwarmSettings(getManagerApi())).toEqual(settings);
    expect((await getManagerApi().get(`/nodes/${nodeId}`)).Status.State).toBe('ready');
  };

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed },
      prefix: 'web-',
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    skep = createAdminCli(system);
    problems = createProblemLog(system, skep);
    cluster = await system.formSwarm();
    original = at(system.members, 2);
    copy = await system.enrol(await system.machines.addHost());
    nodeId = (await readSwarm(original)).NodeID;
    labelOperationId = (
      await perform('updateNodeLabels', { nodes: [nodeId], set: [{ key: 'tier', value: 'mail' }] })
    ).id;
    at(system.machines.world?.engines() ?? [], 2).disk.volumes.set('mail', { bytes: 1_000 });
    const { host: manager } = at(system.members, 0);
    await createService(manager, {
      name: 'mailer',
      container: { Mounts: [{ Type: 'volume', Source: 'mail', Target: '/data' }] },
      template: { Placement: { Constraints: ['node.labels.tier==mail'] } },
    });
    await until(async () => (await listRunningTasks(manager, nodeId)).length === 1, 'the task runs');
    await until(async () => {
      const { warnings } = await perform('leaveSwarm', { hosts: [original.hostId], dryRun: true });
      return warnings.some(({ code }: { code: string }) => code === 'DATA_STAYS');
    }, 'Skep knows the data');
  });
  afterAll(() => system?.stop());

  it('is an error within a minute, which names both hosts', async () => {
    const readIdleMs = startIdleStopwatch();
    await cloneOriginal();
    expect(await problems.waitFor('NODE_COPIED')).toMatchObject({
      severity: 'ERROR',
      what: 'web-3 and web-4 report the same node',
      cause: expect.stringContaining(
        `web-3 has the address ${original.host.address} and reported the node first`,
      ),
      nextStep: { command: 'skep swarm leave --host web-4' },
      alternativeStep: { command: 'skep swarm leave --host web-3' },
    });
    expect(readIdleMs() * speed).toBeLessThan(60_000);
    expect(await isHealthy()).toBe(false);
  });

  it('does not give the copy the time at which the original joined', async () => {
    const readJoinedAt = async ({ hostId }: Member) =>
      (await system.graphql(`{ host(id: "${hostId}") { memberships { joinedAt } } }`)).host.memberships[0]
        .joinedAt;
    expect([await readJoinedAt(original), await readJoinedAt(copy)]).toEqual([expect.any(String), null]);
  });

  it('refuses every change that would pick one of them', async () => {
    const nodes = [nodeId];
    const document =
      'skepFleet: 1\ncluster: test\nnodes:\n  - { host: web-1, role: manager }\n  - { host: web-3, role: worker, labels: { a: b } }';
    const inputs: Record<string, Record<string, unknown>> = {
      decommissionNodes: { nodes },
      removeNodes: { nodes, force: true },
      drainNodes: { nodes },
      setNodeAvailability: { nodes, availability: 'PAUSE' },
      updateNodeLabels: { nodes, remove: ['tier'] },
      promoteNodes: { nodes },
      demoteNodes: { nodes },
      rollMaintenance: { cluster, nodes },
      joinHosts: { cluster, hosts: [{ host: copy.hostId }] },
      leaveSwarm: { hosts: [original.hostId, copy.hostId] },
      pinService: { cluster, service: 'mailer' },
      unpinService: { cluster, service: 'gone' },
      moveService: { cluster, service: 'mailer', to: 'web-2' },
      // These write through their children.
      applyFleet: { document },
      undoOperation: { id: labelOperationId },
    };
    const exemptions: Record<string, string> = {
      dissolveCluster: 'every host leaves, so it does not matter which one is the original',
      recoverCluster: 'it acts on the engine of one host, and without a quorum no clone could leave first',
      rebuildCluster: 'it writes only the labels of pins itself, to the nodes that its children have joined',
    };
    // The server of a test fails a write to a node that its mutation neither requires nor implies.
    const nodePermission = /\b(?:node:\w+|host:join|host:leave)\b/;
    const writers = listRootFields('Mutation')
      .filter(({ description }) =>
        nodePermission.test(/(?:Can also have|Permission:).*/.exec(description ?? '')?.[0] ?? ''),
      )
      .map(({ name }) => name);
    expect(writers.filter((name) => !inputs[name]).sort()).toEqual(Object.keys(exemptions).sort());
    expect(writers).toContain('pinService');

    const setLabels = async (name: string, Labels: object): Promise<void> => {
      const { ID, Spec, Version } = await getManagerApi().get(`/nodes/${name}`);
      await getManagerApi().post(`/nodes/${ID}/update?version=${Version.Index}`, { ...Spec, Labels });
    };
    // The move needs a target that fits, and the unpin a pin.
    await setLabels('web-2', { tier: 'mail' });
    await setLabels(nodeId, { tier: 'mail', 'skep.pin.gone': 'true' });
    onTestFinished(async () => {
      await setLabels('web-2', {});
      await setLabels(nodeId, { tier: 'mail' });
    });
    await until(
      async () =>
        (await perform('unpinService', { ...inputs.unpinService, dryRun: true })).failure?.code !==
        'NOT_FOUND',
      'Skep has read the label of the pin',
    );
    const settings = await readSwarmSettings(getManagerApi());
    for (const [mutation, input] of Object.entries(inputs))
      expect.soft(await perform(mutation, { ...input, waitSeconds: 5 }), mutation).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'NODE_COPIED', message: expect.stringContaining('web-3 and web-4') },
      });
    expect(await readSwarmSettings(getManagerApi())).toEqual(settings);
    expect((await skep('exec mailer.1 true')).err).toContain('web-3 and web-4 report the same node');
    const { volumes } = await system.graphql('{ volumes { gaps { failure { code } } } }');
    expect(volumes.gaps).toEqual([{ failure: { code: 'NODE_COPIED' } }]);
  });

  it('never says that a fleet document matches', async () => {
    const input =
      'skepFleet: 1\ncluster: test\nnodes:\n  - { host: web-1, role: manager }\n  - { host: web-3, role: worker }';
    expect((await skep('fleet plan -', { input })).out).toMatch(
      /web-3 +status +READY +COPIED +none: see skep problems/i,
    );
    expect((await skep('fleet apply - --dry-run', { input })).err).toContain(
      'web-3 shares its node with another host',
    );
  });

  it('still knows who had the node first, and its data, after that host has reconnected', async () => {
    await stopAgent(original);
    await until(async () => !(await problems.find('NODE_COPIED')), 'an old report is no copy');
    // This scans the node's volumes, as the server also does by itself. The copy has none.
    const { warnings } = await perform('decommissionNodes', { nodes: [nodeId], dryRun: true });
    expect(warnings).toContainEqual(expect.objectContaining({ code: 'DATA_STAYS' }));
    await original.agent.start();
    expect((await problems.waitFor('NODE_COPIED')).nextStep.command).toBe('skep swarm leave --host web-4');
  });

  it('says that the data stays behind if that host is chosen to leave', async () => {
    expect((await perform('leaveSwarm', { hosts: [original.hostId], dryRun: true })).warnings).toMatchObject([
      {
        code: 'DATA_STAYS',
        target: original.hostId,
        message: expect.stringMatching(/tasks on web-4 do not have: volume mail/),
      },
    ]);
  });

  it('ends when the copy leaves, as the manual shows, and the original keeps the node', async () => {
    const settings = await readSwarmSettings(getManagerApi());
    await checkConsoleExamples('docs/troubleshooting/symptoms.md', createManualShell(system), {
      section: '## A machine was cloned',
    });
    await expectOnlyCopyLeft(settings);
    await problems.waitForNone();
    expect(await isHealthy()).toBe(true);
    expect(await skep('host df web-4')).toMatchObject({ code: 0 });
    // The copy has left this node, but the node has not left.
    expect(await perform('removeNodes', { nodes: [nodeId] })).toMatchObject({
      failure: { code: 'NODE_NOT_DOWN' },
    });
  });

  it('lets the copy join as a node of its own, without the labels of the original', async () => {
    expect(
      await perform('joinHosts', { cluster, hosts: [{ host: copy.hostId }], restore: true }),
    ).toMatchObject({ state: 'SUCCEEDED' });
    const nodes = await getManagerApi().nodes();
    expect(nodes['web-3']).toMatchObject({ ID: nodeId, Spec: { Labels: { tier: 'mail' } } });
    expect(nodes['web-4'].Spec.Labels).toEqual({});
  });

  it('warns about a removed node that comes back, until it has left', async () => {
    const { NodeID } = await readSwarm(copy);
    await copy.host.powerOff();
    await until(
      async () => (await perform('removeNodes', { nodes: [NodeID] })).state === 'SUCCEEDED',
      'it is removed',
    );
    await copy.host.start();
    const { what, nextStep } = await problems.waitFor('HOST_ORPHANED');
    expect(what).toBe('web-4 still runs a node that was removed');
    expect(await problems.runStep(nextStep)).toMatchObject({ code: 0 });
    await problems.waitForNone();
  });

  it('ends a leave only when the node has lost the hostname of the copy', async () => {
    const readHostname = async (): Promise<string> =>
      (await getManagerApi().get(`/nodes/${nodeId}`)).Description.Hostname;
    await cloneOriginal();
    await original.host.cut();
    const hostnameAtEnd = perform('leaveSwarm', { hosts: [copy.hostId], waitSeconds: 120 }).then(
      readHostname,
    );
    await until(async () => (await readHost(copy)).swarm?.nodeId === null, 'the copy has left');
    await until(
      async () => (await getManagerApi().get(`/nodes/${nodeId}`)).Status.State === 'down',
      'no machine runs the node',
    );
    expect(await readHostname()).toBe('web-4');
    await original.host.heal();
    expect(await hostnameAtEnd).toBe('web-3');
    await until(
      async () => (await getManagerApi().get(`/nodes/${nodeId}`)).Status.State === 'ready',
      'the node is Ready again',
    );
    await problems.waitForNone();
  });

  it('takes out the copy of a manager without a demotion, and never the manager', async () => {
    expect(await perform('promoteNodes', { nodes: ['web-2', 'web-3'] })).toMatchObject({
      state: 'SUCCEEDED',
    });
    const settings = await readSwarmSettings(getManagerApi());
    await cloneOriginal();
    const { nextStep, alternativeStep } = await problems.waitFor('NODE_COPIED');
    expect([nextStep.command, alternativeStep]).toEqual(['skep swarm leave --host web-4', null]);
    expect(await perform('leaveSwarm', { hosts: [original.hostId] })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NODE_COPIED', message: expect.stringContaining('the managers need web-3') },
    });
    // The managers' address for the node shows the copy also without the original's agent.
    await stopAgent(original);
    expect(await problems.runStep(nextStep)).toMatchObject({ code: 0, out: 'web-4 left the swarm.\n' });
    await expectOnlyCopyLeft(settings);
  });
});
