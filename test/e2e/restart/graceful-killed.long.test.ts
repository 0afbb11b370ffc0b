// At each write of a graceful maintenance or a rebalance, the server, the leader or an agent is killed, it is
// cancelled, or a user updates the services. No temporary change is left, the data stays with its service, and a
// rollback still finds the user's version.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { findAuditFaults } from '../../support/audit-log.ts';
import {
  type DrainFixture,
  localVolume,
  type ServiceOptions,
  startDrainFixture,
} from '../../support/drain-fixture.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { enginesLabel } from '../../support/engines.ts';
import { restartKilledServer } from '../../support/kill-at-failpoint.ts';
import { waitForAgents } from '../../support/operations.ts';
import { repetitions } from '../../support/repetitions.ts';
import type { Member } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const writes = [
  'pin db',
  'pause the node',
  'exclude the node from web',
  'drain the node',
  'remove the exclusion',
  'overwrite the previous spec of web',
  'activate the node',
  'remove the pin',
  'overwrite the previous spec of db',
];
const rebalanceWrites = ['add a replica', 'remove the replica', 'overwrite the previous spec'];
/** `writing agent` dies after its engine has made the write, so that the server does not learn the result. */
const faults = ['server', 'leader', 'agent', 'writing agent', 'cancel'] as const;
type Fault = (typeof faults)[number];
type Variation = { fault: Fault; failpoint: string; write: string };

const everyWrite = (fault: Fault, failpoint: string): Variation[] =>
  writes.map((write) => ({ fault, failpoint, write }));
const all = [
  ...everyWrite('server', 'command.beforeResult'),
  ...faults.flatMap((fault) => everyWrite(fault, 'command.beforeSend')),
];
const isAlwaysRun = ({ fault, failpoint, write }: Variation): boolean =>
  fault === 'server' && failpoint === 'command.beforeResult' && [writes[2], writes[4]].includes(write);

const startFirst = { update: { Order: 'start-first' } };
/** Some writes make the engine store the default. */
const withForceUpdate = (spec: any) => ({ ...spec, TaskTemplate: { ForceUpdate: 0, ...spec.TaskTemplate } });

describe(`a graceful maintenance with faults, on ${enginesLabel}`, () => {
  const failpoints = join(tmpdir(), `skep-graceful-failpoints-${process.pid}`);
  const agentFailpoints = `${failpoints}-agents`;
  const worker = 3;
  let lab: DrainFixture;

  beforeAll(async () => {
    lab = await startDrainFixture({
      hosts: 4,
      managers: 3,
      processes: 'all',
      env: { SKEP_FAILPOINTS: `file:${failpoints}` },
      agentEnv: () => ({ SKEP_AGENT_FAILPOINTS: `file:${agentFailpoints}` }),
    });
  });
  afterAll(() => lab?.system.stop());
  afterEach(async () => {
    for (const file of [failpoints, agentFailpoints]) rmSync(file, { force: true });
    await lab.reset();
  });

  const countFailpointHits = (): number =>
    readFileSync(lab.system.server.logPath, 'utf8').split('"failpoint":').length;

  const findLeader = async (): Promise<Member> => {
    const nodes = await createEngineApi(at(lab.system.members, 0).host).nodes();
    const index = lab.system.members.findIndex(({ host }) => nodes[host.hostname].ManagerStatus?.Leader);
    lab.useManager((index + 1) % 3);
    return at(lab.system.members, index);
  };

  /** Starts the operation, and returns once the server is held at the failpoint. */
  const startUntil = async (
    failpoint: string,
    mutation: string,
    input: Record<string, unknown>,
  ): Promise<string> => {
    const hits = countFailpointHits();
    writeFileSync(failpoints, failpoint);
    const id = await lab.start(mutation, input);
    await until(async () => countFailpointHits() > hits, `the server reaches ${failpoint}`, 60_000);
    return id;
  };

  const restartServer = async (): Promise<void> => {
    await lab.system.server.kill9();
    rmSync(failpoints);
    await restartKilledServer(lab.system);
  };

  const killWritingAgent = async (): Promise<void> => {
    writeFileSync(agentFailpoints, 'command.executed=kill');
    const killed = Promise.race(lab.system.members.map(({ agent }) => agent.whenEnded().then(() => agent)));
    rmSync(failpoints);
    const agent = await killed;
    rmSync(agentFailpoints);
    await agent.start();
  };

  /** Injects the fault while the server is held, and expects the operation to end well all the same. */
  const finishWithFault = async (id: string, fault: Fault, leader: Member): Promise<void> => {
    if (fault === 'server') await restartServer();
    else if (fault === 'writing agent') await killWritingAgent();
    else {
      if (fault === 'cancel') await lab.cancel(id);
      if (fault === 'leader') await leader.host.kill9();
      if (fault === 'agent') await leader.agent.kill9();
      rmSync(failpoints);
      if (fault === 'agent') await leader.agent.start();
    }
    const ended = await lab.finish(id).finally(() => (fault === 'leader' ? leader.host.start() : undefined));
    expect(ended.failure).toBeNull();
    expect(ended.state).toMatch(fault === 'cancel' ? /CANCELLED|SUCCEEDED/ : /SUCCEEDED/);
  };

  /** @returns the specs before and after a change by the user. */
  const createWeb = async (options: ServiceOptions) => {
    await waitForAgents(lab.system.graphql);
    const firstWeb = await lab.create('web', [worker], options);
    await lab.updateWithDocker('web', ({ Labels }) => Object.assign(Labels, { version: '2' }));
    return { firstWeb, web: (await lab.inspect('web')).Spec };
  };

  const startMaintenanceUntil = (failpoint: string, write: string): Promise<string> =>
    startUntil(`${failpoint}=pause@${writes.indexOf(write) + 1}`, 'rollMaintenance', {
      nodes: [lab.ids[worker]],
      graceful: true,
      proceed: 'NONE',
      // On the fast clock, a restart can outlast the default deadlines.
      drainDeadlineSeconds: 86_400,
      workloadDeadlineSeconds: 86_400,
    });

  const expectDataInPlace = async (): Promise<void> => {
    expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active', 'active']);
    const nodeIds = (await lab.getTasks('db')).flatMap(({ NodeID }) => NodeID ?? []);
    expect(new Set(nodeIds)).toEqual(new Set([lab.ids[worker]]));
  };

  const expectRollbackTo = async (spec: any): Promise<void> => {
    await waitForAgents(lab.system.graphql);
    const { state, failure } = await lab.perform('rollbackService', { service: spec.Name, detach: true });
    expect({ state, failure }).toEqual({ state: 'SUCCEEDED', failure: null });
    const { Spec } = await lab.inspect(spec.Name);
    expect(withForceUpdate(Spec)).toEqual(withForceUpdate(spec));
  };

  it.each(
    repetitions(
      all.filter(isAlwaysRun),
      all.filter((variation) => !isAlwaysRun(variation)),
    ),
  )('$fault at $failpoint of $write', async ({ fault, failpoint, write }) => {
    const db = await lab.create('db', [worker], { container: localVolume });
    const { firstWeb, web } = await createWeb(startFirst);
    const leader = await findLeader();
    await finishWithFault(await startMaintenanceUntil(failpoint, write), fault, leader);
    await expectDataInPlace();
    await lab.expectRestored(db);
    await lab.expectRestored(web);
    await expectRollbackTo(firstWeb);
  });

  it.each(repetitions([], writes))('an update by a user at %s', async (write) => {
    const db = await lab.create('db', [worker], { container: localVolume });
    const { web } = await createWeb(startFirst);
    const id = await startMaintenanceUntil('command.beforeSend', write);
    // Both replace the list of constraints, and only that of web replaces tasks.
    const constraints = ['node.platform.os==linux'];
    const countUpdates = async (): Promise<number> =>
      (
        await lab.system.graphql(
          '{ operations(filter: { action: "updateService" }, first: 100) { edges { cursor } } }',
        )
      ).operations.edges.length;
    const countBefore = await countUpdates();
    // The update of the service that is being written waits for its lock.
    const updates = [{ service: 'db' }, { service: 'web', args: ['new'] }].map((input) =>
      lab.perform('updateService', { constraints, detach: true, ...input }),
    );
    await until(async () => (await countUpdates()) === countBefore + 2, 'both updates are recorded');
    rmSync(failpoints);
    for (const operation of [...(await Promise.all(updates)), await lab.finish(id)])
      expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    await expectDataInPlace();
    for (const spec of [db, web]) {
      const { Spec } = await lab.inspect(spec.Name);
      expect(Spec.Labels).toEqual(spec.Labels);
      expect(Spec.TaskTemplate.Placement).toEqual({ Constraints: constraints });
      expect(Spec.TaskTemplate.ContainerSpec.Args).toEqual(spec === web ? ['new'] : undefined);
      await expectRollbackTo(spec);
    }
  });

  it.each(
    repetitions(
      [],
      faults.flatMap((fault) => rebalanceWrites.map((write) => ({ fault, write }))),
    ),
  )('$fault in a rebalance, at $write', async ({ fault, write }) => {
    const { firstWeb, web } = await createWeb({ replicas: 2 });
    const leader = await findLeader();
    const failpoint = `command.beforeSend=pause@${rebalanceWrites.indexOf(write) + 1}`;
    const id = await startUntil(failpoint, 'rebalanceCluster', { deadlineSeconds: 86_400 });
    await finishWithFault(id, fault, leader);
    await lab.expectRestored(web);
    if (fault !== 'cancel')
      await until(async () => new Set(await lab.getNodes('web')).size === 2, 'web is spread');
    await expectRollbackTo(firstWeb);
  });

  it.each(repetitions([], [3, 4, 5]))(
    'a failed drain is restored although the server is killed at write %i',
    async (write) => {
      await waitForAgents(lab.system.graphql);
      const spec = await lab.create('web', [worker], { update: { Order: 'start-first', Monitor: 36e11 } });
      const started = startUntil(`command.beforeResult=pause@${write}`, 'drainNodes', {
        nodes: [lab.ids[worker]],
        graceful: true,
        deadlineSeconds: 86_400,
      });
      const replacement = await until(
        async () => (await lab.getRunning('web')).find(({ NodeID }) => NodeID !== lab.ids[worker]),
        'the replacement runs',
      );
      await lab.killTask(replacement);
      const id = await started;
      await restartServer();
      expect(await lab.finish(id)).toMatchObject({
        state: 'FAILED',
        failure: { code: 'REPLACEMENT_FAILED' },
      });
      expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active', 'active']);
      await lab.expectRestored(spec);
    },
  );

  it('has one outcome for each operation', async () => {
    expect(await findAuditFaults(lab.system.graphql)).toEqual([]);
  });
});
