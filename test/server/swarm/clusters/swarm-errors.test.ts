// What Skep prints for an engine that cannot start its node. Only a confirmed cause gets a step that leaves the swarm.
import { describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker, listNodes } from '../../../support/docker.ts';
import { pasteOrFail } from '../../../support/lost-managers.ts';
import { createManualShell } from '../../../support/manual-shell.ts';
import { startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { waitForProblem, waitForProblemToEnd } from '../../../support/wait-for-problem.ts';

const leave = /swarm leave|decommission|join it again|again as a new node/i;
const readLog = 'journalctl --unit docker';
const unknownError = "manager stopped: can't initialize raft node: open wal: no space left on device";
/** Engine 26.1 reported this after its log was overwritten. */
const damagedLog = "manager stopped: can't initialize raft node: irreparable WAL error: walpb: crc mismatch";

const startSwarm = async (hosts: number, managers: number) => {
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts,
    env: { SKEP_WEBHOOK_GRACE_SECONDS: '1' },
  });
  onTestFinished(() => system.stop());
  await system.formSwarm({ managers });
  const shell = createManualShell(system);
  const engine = at(system.machines.world?.engines() ?? [], hosts - 1);
  const [manager, name] = [at(system.members, 0).host, at(system.members, hosts - 1).host.hostname];
  const readOutput = async (line: string): Promise<string> => (await shell.paste(line)).output;
  return {
    system,
    shell,
    engine,
    manager,
    name,
    readOutput,
    readNode: async () =>
      (await listNodes(manager)).find(({ Description }) => Description.Hostname === name) ??
      expect.fail(name),
    waitForOutput: (line: string, expected: string): Promise<string> =>
      until(async () => {
        const output = await readOutput(line);
        expect(output).toContain(expected);
        return output;
      }, `${line} prints ${expected}`),
  };
};

describe('a promotion behind a firewall', () => {
  it.each(['DROP', 'REJECT'] as const)('names the port everywhere (%s)', async (rule) => {
    const { system, engine, name, readOutput, readNode, waitForOutput } = await startSwarm(2, 1);
    engine.blockManagerPort(rule);
    const outputs = [await readOutput(`skep node promote --yes ${name}`)];
    expect(outputs[0]).toContain('PROMOTION_STUCK');
    await waitForProblem(system, 'SWARM_ERROR');
    await waitForOutput('skep node ls', 'the managers cannot connect to its manager port');
    for (const line of ['skep problems', 'skep cluster advice', `skep preflight ${name}`])
      outputs.push(await readOutput(line));
    for (const output of outputs) {
      expect(output).toMatch(new RegExp(`open 2377/tcp on (host )?${name}`, 'i'));
      expect(output).not.toMatch(leave);
      expect(output).not.toMatch(/no longer a manager|recovery|quorum is lost|rpc error/);
    }
    const { cluster } = await system.graphql('{ cluster(id: "test") { quorum { managers reachable } } }');
    expect(cluster.quorum).toEqual({ managers: 1, reachable: 1 });
    engine.blockManagerPort(undefined);
    await waitForProblemToEnd(system, 'SWARM_ERROR');
    expect((await readNode()).ManagerStatus?.Reachability).toBe('reachable');
  });
});

it('does not take a node that was promoted while it was down for an old manager', async () => {
  const { system, manager, name, readNode, waitForOutput } = await startSwarm(2, 1);
  await at(system.members, 1).host.stop();
  await until(async () => (await readNode()).Status.State === 'down', 'the node is Down');
  const { ID, Version, Spec } = await readNode();
  await callDocker(manager, 'POST', `/nodes/${ID}/update?version=${Version.Index}`, {
    ...Spec,
    Role: 'manager',
  });
  const advice = await waitForOutput('skep cluster advice', `${name} (its engine does not respond)`);
  expect(advice).not.toMatch(/recovery/);
});

describe('an unknown error', () => {
  it.each([
    ['a worker', 2, 1],
    ['one of three managers', 3, 3],
    ['the only manager', 1, 1],
  ])('of %s is shown with a way to look further, and no leave', async (_, hosts, managers) => {
    const { system, engine, name, readOutput, waitForOutput } = await startSwarm(hosts, managers);
    engine.failToStart(unknownError);
    expect((await waitForProblem(system, 'SWARM_ERROR')).cause).toBe(unknownError);
    const outputs = [await readOutput(`skep swarm init --host ${name} --name other`)];
    if (hosts === managers) outputs.push(await waitForOutput('skep cluster advice', readLog));
    outputs.push(await waitForOutput('skep problems', hosts === 1 ? 'skep cluster advice' : readLog));
    for (const output of outputs) expect(output).not.toMatch(leave);
  });
});

it('still replaces a manager whose raft log is damaged', async () => {
  const { engine, name, waitForOutput } = await startSwarm(3, 3);
  engine.failToStart(damagedLog);
  await waitForOutput('skep cluster advice', `Join ${name} again as a new node`);
});

it('prints a leave that is accepted for a removed node with an error', async () => {
  const { system, shell, engine, manager, readNode } = await startSwarm(2, 1);
  engine.expireCertificate();
  await waitForProblem(system, 'SWARM_ERROR');
  await callDocker(manager, 'DELETE', `/nodes/${(await readNode()).ID}?force=true`);
  await until(
    async () => (await system.graphql('{ nodes { totalCount } }')).nodes.totalCount === 1,
    'it is removed',
  );
  const { nextStep } = await waitForProblem(system, 'SWARM_ERROR', ({ nextStep }) =>
    nextStep.text.includes('was removed'),
  );
  await pasteOrFail(shell, nextStep.command);
  expect((await readNode()).Status.State).toBe('ready');
});
