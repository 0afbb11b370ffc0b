// Injects every kind of fault at every step of a move. Real engines get a few of the cases.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { reservePort, startServer } from '../../../../../lab/processes.ts';
import { moveFailpointNames } from '../../../../../server/platform/failpoints.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { restartKilledServer } from '../../../../support/kill-at-failpoint.ts';
import { readOperation, startOperation, waitForOperation } from '../../../../support/operations.ts';
import { type Relay, startRelay } from '../../../../support/relay.ts';
import { repetitions } from '../../../../support/repetitions.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine } from '../../../../support/volumes.ts';
import { failWithProblems, listProblems } from '../../../../support/wait-for-problem.ts';
import { allActive } from './fixture.ts';
import { inTransfer, type PausableSwarm, startPausableSwarm } from './pausable-swarm.ts';

const isReal = engines.kind === 'real';
const steps = [...Object.values(moveFailpointNames).flat(), inTransfer];

type Scene = { id: string; name: string; deploy(): Promise<unknown>; resume(): void };
/** Returns a function that repairs the fault, if it lasts. */
type Fault = (scene: Scene) => Promise<(() => unknown) | undefined>;

describe(`a move with a fault, ${enginesLabel}`, () => {
  let swarm: PausableSwarm;
  let relay: Relay | undefined;
  let count = 0;

  beforeAll(async () => {
    const port = await reservePort();
    relay = await startRelay(port);
    swarm = await startPausableSwarm({
      launch: (options) => startServer({ ...options, port }),
      // Real hosts cannot reach this loopback address.
      resolveAgentUrl: async (url, { index }) =>
        isReal || index === 1 ? url : `ws://127.0.0.1:${relay?.port}/agent`,
    });
  });
  afterAll(async () => {
    await swarm?.system.stop();
    await relay?.close();
  });

  const killAgent =
    (getMember: () => Member): Fault =>
    async () => {
      const { agent } = getMember();
      await (isReal ? agent.kill9() : agent.end());
      return agent.start;
    };
  const killEngine =
    (getMember: () => Member): Fault =>
    async () => {
      await getMember().host.kill9();
      return getMember().host.start;
    };
  const faults: Record<string, Fault> = {
    'a killed server': async ({ resume }) => {
      await swarm.system.server.kill9();
      resume();
      await restartKilledServer(swarm.system);
    },
    'a killed source agent': killAgent(() => swarm.source),
    'a killed target agent': killAgent(() => swarm.target),
    'a killed source engine': killEngine(() => swarm.source),
    'a killed target engine': killEngine(() => swarm.target),
    'a cut connection': async () => {
      relay?.cut();
      return relay?.heal;
    },
    'a full disk': async () => {
      const { disk } = getSimulatedEngine(swarm.target.host);
      const { capacityBytes } = disk;
      disk.capacityBytes = 0;
      return () => Object.assign(disk, { capacityBytes });
    },
    'a cancellation': async ({ id }) => {
      await startOperation(swarm.system.graphql, 'cancelOperation', { id, waitSeconds: 60 });
    },
    'docker stack deploy': async ({ name, deploy }) => {
      await deploy();
      await until(async () => (await swarm.listRunningHostnames(name)).length > 0, `${name} runs`, 60_000);
    },
  };

  const everyRun: [string, string][] = [
    ['a killed server', 'move.switched'],
    ['a killed server', 'move.volumeCopied'],
    ['a killed target agent', 'move.volumeCopied'],
    ['docker stack deploy', 'move.confirmed'],
    ['docker stack deploy', 'move.volumeCopied'],
    ['a killed source engine', 'move.copied'],
  ];
  const others = Object.keys(faults)
    .flatMap((fault) => steps.map((step): [string, string] => [fault, step]))
    .filter((item) => !isReal && !everyRun.some((other) => other.join() === item.join()));

  it.each(repetitions(everyRun, others))('keeps the data with %s at %s', async (fault, step) => {
    const { system, source, target } = swarm;
    count += 1;
    const name = `db${count}`;
    const db = await swarm.startDatabase(name);
    // Every pinned service has the note about its backup, which explains no fault.
    const listOwnProblems = async () =>
      (await listProblems(system)).filter(
        ({ kind, what }) => kind !== 'NO_DATA_BACKUP' && what.split(' ').includes(name),
      );
    const { id, resume } = await swarm.runUntil(name, step);
    onTestFinished(resume);
    const repair = await faults[fault]?.({ id, name, resume, deploy: db.deploy });
    resume();

    // After the switch, the operation waits for a target whose engine is down.
    await until(
      async () => {
        const operation = await readOperation(system.graphql, id);
        return operation.endedAt !== null || operation.steps.some((other: any) => other.name === 'converge');
      },
      'the move has done what it can',
      150_000,
    );
    const runsOrIsExplained = async (): Promise<boolean> =>
      (await swarm.listRunningHostnames(name)).length > 0 || (await listOwnProblems()).length > 0;
    await until(runsOrIsExplained, `${name} runs, or a problem says why not`, 120_000);
    await repair?.();
    const { state, failure } = await waitForOperation(system.graphql, id);
    await swarm.waitForHealthySwarm();
    await until(
      async () => expect(await swarm.readAvailabilities()).toEqual(allActive) ?? true,
      'the nodes are active again',
      120_000,
    );

    const { operation } = await system.graphql(
      'query($id: ID!) { operation(id: $id) { warnings { code } } }',
      { id },
    );
    const isSwitched =
      state === 'SUCCEEDED' || (failure?.message ?? '').startsWith(`the data of ${name} is on`);
    const home = (isSwitched ? target : source).host;
    if (moveFailpointNames.switched.some((other) => other === step)) expect(isSwitched).toBe(true);
    expect(['SUCCEEDED', 'FAILED', 'CANCELLED']).toContain(state);
    // Once an unpinned service is back, Swarm replaces its task like any other when its node goes down.
    const mayHaveLeft =
      fault === 'a killed source engine' && ['move.restarted', 'move.copyRemoved'].includes(step);
    const isAtHome = await until(
      async () => {
        const problems = await listOwnProblems();
        if (mayHaveLeft && problems.some(({ kind }) => kind === 'DATA_LEFT_BEHIND')) return 'no';
        expect(await swarm.listRunningHostnames(name)).toEqual([home.hostname]);
        const { Spec } = await swarm.readService(name);
        expect(Object.keys(Spec.Labels).join()).not.toContain('temporary');
        expect(Spec.TaskTemplate.Placement?.Constraints ?? []).toHaveLength(isSwitched ? 1 : 0);
        return problems.every(({ kind }) => kind === 'STRAY_DATA') ? 'yes' : failWithProblems(problems);
      },
      `${name} runs on its data`,
      120_000,
    );
    await db.expectIntact(home);
    await swarm.waitForNoHolders();
    if (isAtHome === 'no') return;
    await db.waitForRow(home);

    // Rows that a task wrote without its data are kept where they are, and reported.
    const strayRows = (await db.listAcknowledged()).filter(({ contents }) => contents === 'empty');
    for (const { host } of system.members) {
      const rows = strayRows.filter(({ hostname }) => hostname === host.hostname).map(({ row }) => row);
      if (rows.length > 0) expect(await db.readRows(host)).toEqual(expect.arrayContaining(rows));
      else if (host === target.host && !isSwitched) expect(await db.readRows(host)).toBeNull();
    }
    if (strayRows.length === 0 || mayHaveLeft) return;
    expect(fault).toBe('docker stack deploy');
    expect(operation.warnings).toContainEqual({ code: 'STRAY_TASK' });
    await until(
      async () => (await listOwnProblems()).some(({ kind }) => kind === 'STRAY_DATA'),
      'the stray rows are reported',
    );
  });
});
