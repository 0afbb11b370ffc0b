// The next steps for outages whose machines still work. The tests run in order.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { pasteOrFail, readAdvice } from '../../../../support/lost-managers.ts';
import { createManualShell, type ManualShell } from '../../../../support/manual-shell.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';
import { rotateKey, trustKey } from '../../admin/key-rotation/support.ts';

let system: System;
let shell: ManualShell;
const expireCertificate = (index: number): void =>
  at(system.machines.world?.engines() ?? [], index).expireCertificate();

beforeAll(async () => {
  // `rotate-key` has the real time, so the server needs it too.
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 1 },
    hosts: 2,
    env: { SKEP_WEBHOOK_GRACE_SECONDS: '1' },
  });
  await system.formSwarm();
  shell = createManualShell(system);
});
afterAll(() => system?.stop());

it('names a rotated key as the cause, until the agent has connected again', async () => {
  const [manager, worker] = [at(system.members, 0).agent, at(system.members, 1).agent];
  await system.server.stop();
  const { publicKey } = await rotateKey(system.dir);
  await system.server.start();
  const rotated = {
    cause: expect.stringContaining('key was rotated'),
    nextStep: { command: 'skep host add' },
  };
  expect(await waitForProblem(system, 'CLUSTER_UNREACHABLE')).toMatchObject(rotated);
  await trustKey(manager, publicKey);
  await waitForProblemToEnd(system, 'CLUSTER_UNREACHABLE');
  expect(await waitForProblem(system, 'AGENT_SILENT')).toMatchObject(rotated);
  await trustKey(worker, publicKey);
  await waitForProblemToEnd(system, 'AGENT_SILENT');
  await worker.stop();
  expect((await waitForProblem(system, 'AGENT_SILENT')).cause).toContain('its machine is off');
  await worker.start();
});

it('brings back a worker whose swarm reports an error', async () => {
  expireCertificate(1);
  await pasteOrFail(shell, (await waitForProblem(system, 'SWARM_ERROR')).nextStep.command);
  await waitForProblemToEnd(system, 'SWARM_ERROR');
  expect(await callDocker(at(system.members, 1).host, 'GET', '/info')).toMatchObject({
    Swarm: { LocalNodeState: 'active' },
  });
});

it('leads from an error of the only manager to a rebuild on the same machine', async () => {
  const { host } = at(system.members, 0);
  expireCertificate(0);
  await waitForProblem(
    system,
    'SWARM_ERROR',
    ({ nextStep }) => nextStep.command === 'skep cluster advice test',
  );
  expect((await shell.paste(`skep swarm leave --force --host ${host.hostname}`)).output).toMatch(
    /test cannot be read.*skep cluster advice test/s,
  );
  const { output, findCommand } = await readAdvice(shell);
  expect(output).toContain(`${host.hostname} (its certificate has expired)`);
  expect(output).toMatch(/tar .* && docker swarm leave --force\n.*Create the new swarm/);
  await callDocker(host, 'POST', '/swarm/leave?force=true');
  await until(() => pasteOrFail(shell, findCommand('swarm init')), 'the agent reports that it has left');

  const later = await readAdvice(shell, 'skep cluster advice test');
  expect(later.output).not.toMatch(/never runs the old swarm|host add|swarm init/);
  const rebuild = later.findCommand('cluster rebuild');
  expect(rebuild).toBe('skep cluster rebuild test --into test-2 --confirm test');

  const worker = at(system.members, 1).host;
  expireCertificate(1);
  await waitForProblem(system, 'SWARM_ERROR', ({ what }) => what.includes(worker.hostname));
  expect((await shell.paste(rebuild)).output).toContain(
    `run on ${worker.hostname}: docker swarm leave --force`,
  );
  await callDocker(worker, 'POST', '/swarm/leave?force=true');
  await waitForProblemToEnd(system, 'SWARM_ERROR');
  expect(await pasteOrFail(shell, rebuild)).toContain('Rebuilt.');
});
