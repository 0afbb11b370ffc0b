// Ephemeral hosts on real engines: one is switched off, one is cut off and returns, and one shuts down under systemd.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { findRealEngineBlocker } from '../../../../../lab/machines.ts';
import { at } from '../../../../support/at.ts';
import { type BootedMachine, getSystemdSkipReason } from '../../../../support/booted-machine.ts';
import { callDocker, listNodes } from '../../../../support/docker.ts';
import {
  createEphemeralFixture,
  type EphemeralFixture,
  type EphemeralMachine,
} from '../../../../support/ephemeral-fixture.ts';
import { readProblemHistory } from '../../../../support/problem-log.ts';
import { createService, listRunningTasks, listTasks } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { startUnitAgent, type UnitAgent } from '../../../../support/unit-agent.ts';
import { until } from '../../../../support/until.ts';

/** The lab's dockerd has namespaces of its own, so this unit asks the test to stop it, and waits until it has ended. */
const dockerUnit = `[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true
ExecStop=/bin/sh -c 'touch /run/engine/stop; until [ -s /run/engine/ended ]; do sleep 0.1; done'
`;

describe.skipIf(findRealEngineBlocker() !== null)('ephemeral hosts on real engines 20.10', () => {
  let system: System;
  let fixture: EphemeralFixture;
  let manager: LabHost;
  let secret: string;

  const listContainerIds = async ({ host }: EphemeralMachine): Promise<string[]> =>
    (await callDocker<{ Id: string }[]>(host, 'GET', '/containers/json')).map(({ Id }) => Id);
  const waitForTasksOn = ({ nodeId }: EphemeralMachine) =>
    until(
      async () => (await listRunningTasks(manager, nodeId)).length > 0,
      'a task runs on the machine',
      60_000,
    );

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'real', version: '20.10' }, hosts: 1 });
    manager = at(system.members, 0).host;
    await manager.importImage?.();
    fixture = createEphemeralFixture(system, await system.formSwarm());
    ({ secret } = await fixture.createLine());
  }, 300_000);
  afterAll(async () => {
    await fixture?.stop();
    await system?.stop();
  });

  it('removes machines that are off or cut off, and takes the latter back without its old tasks', async () => {
    const [off, cutOff] = await Promise.all([fixture.boot(secret), fixture.boot(secret)]);
    const service = await createService(manager, { name: 'web', replicas: 3 });
    await Promise.all([off, cutOff].map(waitForTasksOn));
    const oldContainerIds = await listContainerIds(cutOff);
    await Promise.all([off.host.powerOff(), fixture.cut(cutOff)]);
    await Promise.all([off, cutOff].map(fixture.waitUntilRemoved));
    expect(await listContainerIds(cutOff)).toEqual(oldContainerIds);

    await fixture.heal(cutOff);
    expect(await fixture.waitUntilJoined(cutOff.hostId)).not.toBe(cutOff.nodeId);
    expect(await listContainerIds(cutOff)).toEqual([]);
    const problems = JSON.stringify(await readProblemHistory(system.dir));
    for (const { hostId, nodeId } of [off, cutOff])
      expect(problems).not.toMatch(new RegExp(`"(host:${hostId}|node:${nodeId})"|tasks-missing|service:`));
    await callDocker(manager, 'DELETE', `/services/${service}`);
  }, 400_000);

  it.skipIf(getSystemdSkipReason() !== null)(
    'moves the tasks of a machine that shuts down before its engine stops',
    async () => {
      const machine = await fixture.boot(secret, { launchAgent: startUnitAgent });
      const booted: BootedMachine = (machine.agent as UnitAgent).machine;
      await booted.type(`cat > /etc/systemd/system/docker.service <<'UNIT'\n${dockerUnit}UNIT
        systemctl daemon-reload
        systemctl start docker`);
      const service = await createService(manager, { name: 'api', replicas: 3 });
      await waitForTasksOn(machine);

      await machine.agent.start();
      await until(async () => (await fixture.readHost(machine.hostId)).status === 'CONNECTED', 'it is back');
      expect(await fixture.waitUntilJoined(machine.hostId)).toBe(machine.nodeId);

      // The shell can be ended by the shutdown that it starts.
      await booted.type('systemctl --no-block poweroff').catch(() => undefined);
      const stopFile = join(dirname(machine.host.socketPath), 'stop');
      await until(() => existsSync(stopFile), 'systemd stops Docker', 120_000);
      const running = (await listTasks(manager)).filter(
        ({ ServiceID, Status }) => ServiceID === service && Status.State === 'running',
      );
      expect(running.map(({ NodeID }) => NodeID === machine.nodeId)).toEqual([false, false, false]);
      expect((await listNodes(manager)).map(({ ID }) => ID)).not.toContain(machine.nodeId);
      expect(await fixture.readHost(machine.hostId)).toBeNull();
      // The cleanup runs a command on the machine, which can hang during a shutdown.
      await machine.host.powerOff();
    },
    400_000,
  );
});
