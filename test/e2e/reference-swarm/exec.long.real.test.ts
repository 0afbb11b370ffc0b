// `skep maintenance roll --exec` reboots the protected reference swarm: with one manager, and then with three.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createPatchCommand } from '../../support/patch-command.ts';
import { until } from '../../support/until.ts';
import {
  adoptWithCli,
  type Installation,
  runOnWorkstation,
  startInstallation,
  startServer,
  startTimeoutMs,
} from './installation.ts';
import { expectEveryRow } from './shop.ts';

const turnTimeoutMs = 400_000;
const rebootDelayMs = 20_000;

describe.skipIf(engines.kind !== 'real')(
  `patching with one command (${enginesLabel})`,
  { timeout: 1_200_000 },
  () => {
    let installation: Installation;
    beforeAll(async () => {
      installation = await startInstallation();
      await adoptWithCli(installation, { protection: '--protect' });
    }, startTimeoutMs);
    afterAll(() => installation?.swarm.down());

    const findHost = (name: string): LabHost =>
      installation.swarm.hosts.find(({ hostname }) => hostname === name) ?? expect.fail(name);
    const reboot = async (host: LabHost, whileOff = async (): Promise<void> => undefined): Promise<void> => {
      await host.stop();
      await host.powerOff();
      await whileOff();
      await host.start();
    };
    const listAvailabilities = async (host: LabHost): Promise<string[]> =>
      (await host.exec(['docker', 'node', 'ls', '--format', '{{.Hostname}} {{.Availability}}']))
        .trim()
        .split('\n');

    it('reboots every node, and loses no row', async () => {
      const { swarm } = installation;
      const command = createPatchCommand();
      const result = runOnWorkstation(
        swarm,
        `skep maintenance roll --all --graceful --exec ${command.path} --proceed reboot --override manager-outage --reason patch`,
      );
      const patched: string[] = [];
      while (patched.length < 3) {
        const { node, address, exit } = await Promise.race([
          command.next(turnTimeoutMs),
          result.then(({ err }) => expect.fail(err)),
        ]);
        const host = findHost(node);
        expect(address).toBe(host.address);
        exit(255);
        await reboot(host);
        patched.push(node);
      }
      expect((await result).code, (await result).err).toBe(0);
      expect(patched.sort()).toEqual(['manager', 'worker1', 'worker2']);
      await swarm.waitUntilReady();
      await expectEveryRow(swarm);
    });

    it('keeps the quorum with late reboots, a killed client and a killed server', async () => {
      const { swarm, run } = installation;
      const line = (await run('skep host add --allow full --hosts 2')).out;
      for (const name of ['second', 'third']) await (await swarm.addHost(name)).exec(['sh', '-c', line]);
      for (const name of ['second', 'third'])
        await until(
          () => run(`skep swarm join --host ${name} --role manager --availability pause`),
          `${name} joins`,
          180_000,
        );
      const managers = ['manager', 'second', 'third'].map(findHost);
      const command = createPatchCommand();

      /** Docker answers this only with a quorum. */
      const expectOnlyDrained = async (node: string): Promise<void> => {
        const other = managers.find(({ hostname }) => hostname !== node) ?? expect.fail();
        const rows = await until(() => listAvailabilities(other), 'the managers answer', 30_000);
        expect(rows.filter((row) => row.endsWith('Drain'))).toEqual([`${node} Drain`]);
        expect(command.countWaiting()).toBe(0);
      };
      const rebootLate = async (node: string): Promise<void> => {
        await setTimeout(rebootDelayMs);
        await expectOnlyDrained(node);
        await reboot(findHost(node), () => expectOnlyDrained(node));
      };

      const args = [
        'maintenance',
        'roll',
        '--role',
        'manager',
        '--graceful',
        '--exec',
        command.path,
        '--proceed',
        'reboot',
      ];
      // The new managers are paused, so the proxy waits for its node.
      const override = ['--override', 'workload-incomplete', '--reason', 'patch'];
      const client = spawn(swarm.workstation.program, ['skep', ...args, ...override], {
        stdio: ['ignore', 'ignore', 'inherit'],
      });
      const first = await Promise.race([
        command.next(turnTimeoutMs),
        once(client, 'exit').then(() => expect.fail('the client has ended')),
      ]);
      first.exit(0);
      await until(
        async () => (await run('skep maintenance show')).out.includes('after its reboot'),
        'the command has ended',
      );
      client.kill('SIGKILL');
      await once(client, 'exit');
      await rebootLate(first.node);
      await until(
        async () => (await run('skep maintenance show')).out.includes('1 of 3'),
        'the first is done',
        turnTimeoutMs,
      );
      expect((await listAvailabilities(swarm.manager)).join()).not.toContain('Drain');

      const result = runOnWorkstation(swarm, `skep maintenance exec ${command.path}`);
      const second = await command.next(turnTimeoutMs);
      installation.server.kill();
      second.exit(255);
      const restarted = setTimeout(5_000).then(() => startServer(swarm));
      await rebootLate(second.node);
      await restarted;

      const third = await command.next(turnTimeoutMs);
      third.exit(0);
      await rebootLate(third.node);
      expect((await result).code, (await result).err).toBe(0);
      expect([first, second, third].map(({ node }) => node).sort()).toEqual(['manager', 'second', 'third']);
      await expectEveryRow(swarm);
    });
  },
);
