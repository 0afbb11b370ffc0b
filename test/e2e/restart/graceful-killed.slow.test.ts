// The server, the leader or its agent is killed at each write of a graceful maintenance, or it is cancelled there.
// No temporary constraint is left, the data stays with its service, and a rollback still finds the user's version.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { findAuditFaults } from '../../support/audit-log.ts';
import { type DrainFixture, localVolume, startDrainFixture } from '../../support/drain-fixture.ts';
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
type Fault = 'server' | 'leader' | 'agent' | 'cancel';
type Variation = { fault: Fault; failpoint: string; write: string };

const everyWrite = (fault: Fault, failpoint: string): Variation[] =>
  writes.map((write) => ({ fault, failpoint, write }));
const all = [
  ...everyWrite('server', 'command.beforeSend'),
  ...everyWrite('server', 'command.beforeResult'),
  ...everyWrite('agent', 'command.beforeSend'),
  ...everyWrite('leader', 'command.beforeSend'),
  ...everyWrite('cancel', 'command.beforeSend'),
];
const isAlwaysRun = ({ fault, failpoint, write }: Variation): boolean =>
  fault === 'server' && failpoint === 'command.beforeResult' && [writes[2], writes[4]].includes(write);

describe(`a graceful maintenance with faults, on ${enginesLabel}`, () => {
  const failpoints = join(tmpdir(), `skep-graceful-failpoints-${process.pid}`);
  const worker = 3;
  let lab: DrainFixture;

  beforeAll(async () => {
    lab = await startDrainFixture({
      hosts: 4,
      managers: 3,
      processes: 'all',
      env: { SKEP_FAILPOINTS: `file:${failpoints}` },
    });
  });
  afterAll(() => lab?.system.stop());
  afterEach(async () => {
    rmSync(failpoints, { force: true });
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
    const id = await lab.start(mutation, { nodes: [lab.ids[worker]], graceful: true, ...input });
    await until(async () => countFailpointHits() > hits, `the server reaches ${failpoint}`, 60_000);
    return id;
  };

  const restartServer = async (): Promise<void> => {
    await lab.system.server.kill9();
    rmSync(failpoints);
    await restartKilledServer(lab.system);
  };

  it.each(
    repetitions(
      all.filter(isAlwaysRun),
      all.filter((variation) => !isAlwaysRun(variation)),
    ),
  )('$fault at $failpoint of $write', async ({ fault, failpoint, write }) => {
    await waitForAgents(lab.system.graphql);
    const db = await lab.create('db', [worker], { container: localVolume });
    const firstWeb = await lab.create('web', [worker], { update: { Order: 'start-first' } });
    await lab.updateWithDocker('web', ({ Labels }) => Object.assign(Labels, { version: '2' }));
    const web = (await lab.inspect('web')).Spec;
    const leader = await findLeader();
    const id = await startUntil(`${failpoint}=pause@${writes.indexOf(write) + 1}`, 'rollMaintenance', {
      proceed: 'NONE',
      // On the fast clock, a restart can outlast the default deadlines.
      drainDeadlineSeconds: 86_400,
      workloadDeadlineSeconds: 86_400,
    });

    if (fault === 'server') await restartServer();
    else {
      if (fault === 'cancel') await lab.cancel(id);
      if (fault === 'leader') await leader.host.kill9();
      if (fault === 'agent') await leader.agent.kill9();
      rmSync(failpoints);
      if (fault === 'agent') await leader.agent.start();
    }
    const ended = await lab.finish(id);
    if (fault === 'leader') await leader.host.start();

    expect(ended.failure).toBeNull();
    expect(ended.state).toMatch(fault === 'cancel' ? /CANCELLED|SUCCEEDED/ : /SUCCEEDED/);
    expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active', 'active']);
    await lab.expectRestored(db);
    await lab.expectRestored(web);
    expect(new Set((await lab.getTasks('db')).flatMap(({ NodeID }) => NodeID ?? []))).toEqual(
      new Set([lab.ids[worker]]),
    );
    await waitForAgents(lab.system.graphql);
    expect(await lab.perform('rollbackService', { service: 'web', detach: true })).toMatchObject({
      state: 'SUCCEEDED',
    });
    const { Spec } = await lab.inspect('web');
    expect(Spec).toEqual({ ...firstWeb, TaskTemplate: { ForceUpdate: 0, ...firstWeb.TaskTemplate } });
  });

  it.each(repetitions([], [3, 4, 5]))(
    'a failed drain is restored although the server is killed at write %i',
    async (write) => {
      await waitForAgents(lab.system.graphql);
      const spec = await lab.create('web', [worker], { update: { Order: 'start-first', Monitor: 36e11 } });
      const started = startUntil(`command.beforeResult=pause@${write}`, 'drainNodes', {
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
