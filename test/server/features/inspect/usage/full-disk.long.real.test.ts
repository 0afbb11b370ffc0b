// Fills the small disk of a worker whose agent runs under the shipped systemd unit, and follows each next step.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { at } from '../../../../support/at.ts';
import { getSystemdSkipReason } from '../../../../support/booted-machine.ts';
import { docker } from '../../../../support/docker.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createManualShell, type ManualShell } from '../../../../support/manual-shell.ts';
import { createService, removeServices } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { startUnitAgentOnDisk } from '../../../../support/unit-agent.ts';
import { until } from '../../../../support/until.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';

const diskBytes = 120 * 2 ** 20;
const idle = 'trap "exit 0" TERM; sleep 86400 & wait';
const printLines = (count: number, length: number): string =>
  `yes $(head -c ${length} /dev/zero | tr '\\0' x) | head -n ${count}`;

describe.skipIf(engines.kind !== 'real' || getSystemdSkipReason() !== null)(
  `a disk, on ${enginesLabel}`,
  { timeout: 400_000 },
  () => {
    let system: System;
    let shell: ManualShell;
    let manager: LabHost;
    let worker: LabHost;
    const onWorker = async (script: string): Promise<string> =>
      (await worker.exec?.(['bash', '-ec', script])) ?? '';
    const readUsedBytes = async (): Promise<number> =>
      Number(await onWorker('df -B1 --output=used /var/lib/docker | tail -n 1'));
    const getBytesToFill = async (): Promise<number> =>
      Math.round(0.965 * diskBytes - (await readUsedBytes()));
    const paste = async (command: string): Promise<string> => {
      const { code, output } = await shell.paste(command);
      expect(code, `${command}\n${output}`).toBe(0);
      return output;
    };
    /** Runs a command that asks for confirmation in a terminal. */
    const pasteAndConfirm = (command: string): Promise<string> =>
      paste(`echo y | script --quiet --return --command '${command}' /dev/null`);
    const startOnWorker = (name: string, script: string, template: object = {}, container: object = {}) =>
      createService(manager, {
        name,
        command: ['sh', '-c', `${script}; touch /done; ${idle}`],
        container,
        template: { Placement: { Constraints: ['node.role==worker'] }, ...template },
      });
    const waitUntilPrinted = (name: string): Promise<unknown> =>
      until(
        () => onWorker(`docker exec $(docker ps -qf name=^${name}[.]) ls /done`),
        `${name} has printed`,
        90_000,
      );
    const fillWithLogs = async (name: string, ratio = 1): Promise<void> => {
      // The engine adds about 71 bytes to each line.
      await startOnWorker(name, printLines(Math.round((ratio * (await getBytesToFill())) / 2_071), 2_000));
    };
    const expectFreed = async (): Promise<void> => {
      // A deleted log keeps its space while the engine still reads it for a measurement.
      await until(async () => (await readUsedBytes()) < diskBytes / 2, 'half of the disk is free');
      await waitForProblemToEnd(system, 'DISK_FULL');
    };

    beforeAll(async () => {
      system = await startSystem({ engines, hosts: 1 });
      manager = at(system.members, 0).host;
      worker = await system.machines.addHost();
      await system.enrol(worker, startUnitAgentOnDisk(diskBytes));
      await Promise.all([manager.importImage?.(), worker.importImage?.()]);
      await system.formSwarm();
      shell = createManualShell(system);
    }, 400_000);
    afterEach(async () => {
      await removeServices(manager);
      await until(async () => (await onWorker('docker ps -aq')) === '', 'the containers are gone', 60_000);
      await waitForProblemToEnd(system, 'DISK_FULL');
    });
    afterAll(() => system?.stop());

    it('estimates logs by service, and names those that are not rotated', async () => {
      const rotated = { LogDriver: { Name: 'json-file', Options: { 'max-size': '1m', 'max-file': '3' } } };
      await startOnWorker('short', 'seq 100000');
      await startOnWorker('long', printLines(200, 50_000));
      await startOnWorker('mixed', `seq 30000; sleep 3; ${printLines(10_000, 900)}`);
      await startOnWorker('terminal', printLines(20_000, 100), {}, { TTY: true });
      await startOnWorker('quiet', 'echo hello');
      await startOnWorker('rotated', printLines(30_000, 200), rotated);
      await startOnWorker('packed', 'seq 1000', { LogDriver: { Name: 'local' } });
      const measurable = ['short', 'long', 'mixed', 'terminal', 'quiet', 'rotated'];
      for (const name of [...measurable, 'packed']) await waitUntilPrinted(name);

      const { byService } = JSON.parse(
        await paste(`skep host df ${worker.hostname} --format json`),
      ).containerLogs;
      const find = (service: string) => byService.find(({ name }: { name: string }) => name === service);
      for (const name of measurable) {
        const actual = Number(
          await onWorker(`cat $(docker inspect -f {{.LogPath}} $(docker ps -qf name=^${name}[.]))* | wc -c`),
        );
        const { bytes, isRotated, isExtrapolated } = find(name);
        expect(Math.abs(bytes / actual - 1), `${name}: ${bytes} for ${actual}`).toBeLessThan(0.25);
        expect({ name, isRotated, isExtrapolated }).toEqual({
          name,
          isRotated: name === 'rotated',
          isExtrapolated: false,
        });
      }
      expect(find('packed')).toMatchObject({ bytes: null, isRotated: true });
      expect(await paste(`skep host df ${worker.hostname}`)).toMatch(/^short +1 +[\d.]+ MiB +0 B +no$/m);
      expect((await listProblems(system)).filter(({ kind }) => kind.startsWith('DISK_'))).toEqual([]);
    });

    it('names the service whose logs fill it, and the next step frees it', async () => {
      await fillWithLogs('noisy');
      const { cause, nextStep } = await waitForProblem(system, 'DISK_FULL');
      expect(cause).toMatch(/^the logs of noisy use about \d+ MiB and are not rotated/);
      expect(nextStep.command).toMatch(/^skep service update .* && skep host prune /);
      await paste(nextStep.command);
      await expectFreed();
      expect(await docker(manager, 'service', 'ls')).toContain('1/1');
    });

    it('removes only the old log after it was limited with docker', async () => {
      await fillWithLogs('limited');
      await waitForProblem(system, 'DISK_FULL');
      await waitUntilPrinted('limited');
      const limit = ['--log-driver', 'json-file', '--log-opt', 'max-size=1m'];
      await docker(manager, 'service', 'update', '--quiet', '--no-resolve-image', ...limit, 'limited');
      const { cause, nextStep } = await waitForProblem(system, 'DISK_FULL', (problem) =>
        problem.nextStep.command.startsWith('skep host prune'),
      );
      expect(cause).toMatch(/^the logs of limited use about \d+ MiB;/);
      const running = await onWorker('docker ps -q');
      await paste(nextStep.command);
      await expectFreed();
      expect(await onWorker('docker ps -aq')).toBe(running);
    });

    it('empties the log when no new task can start', async () => {
      await fillWithLogs('flood', 1.1);
      const { cause, nextStep } = await waitForProblem(system, 'DISK_FULL');
      expect(cause).toMatch(/^the logs of flood use about/);
      expect(nextStep.command).toMatch(/^truncate /);
      const running = await onWorker('docker ps -q');
      await onWorker(nextStep.command);
      await expectFreed();
      expect(await onWorker('docker ps -q')).toBe(running);
      await onWorker(`docker exec ${running.trim()} sh -c 'echo afterwards > /proc/1/fd/1'`);
      await until(
        async () => (await paste('skep service logs --tail 5 flood')).includes('afterwards'),
        'logs work',
      );
    });

    it('names an unused image, a volume, and files outside Docker', async () => {
      const fill = async (path: string): Promise<string> =>
        `head -c ${await getBytesToFill()} /dev/zero > ${path}`;
      // The engine would need the space twice to import one large image.
      for (const [index, share] of [0.4, 0.4, 0.4, 0.4, 0.4].entries())
        await onWorker(
          `cd /tmp; head -c ${Math.round(share * (await getBytesToFill()))} /dev/urandom > layer; tar -c layer | docker import - old:${index}; rm layer`,
        );
      await onWorker(await fill('/var/lib/docker/padding'));
      const images = await waitForProblem(system, 'DISK_FULL');
      expect(images.cause).toMatch(/^unused images, stopped containers and build cache use \d+ MiB/);
      await pasteAndConfirm(images.nextStep.command);
      await expectFreed();

      await onWorker(`docker volume create dump; ${await fill('/var/lib/docker/volumes/dump/_data/file')}`);
      const volume = await waitForProblem(system, 'DISK_FULL');
      expect(volume.cause).toMatch(/^volumes, above all dump, use \d+ MiB/);
      await pasteAndConfirm(volume.nextStep.command);
      await expectFreed();

      await onWorker(`mkdir /var/lib/docker/dumps; ${await fill('/var/lib/docker/dumps/file')}`);
      const other = await waitForProblem(system, 'DISK_FULL');
      expect(other.cause).toMatch(/^files other than Docker’s/);
      expect(await onWorker(other.nextStep.command)).toContain('/var/lib/docker/dumps');
      await onWorker('rm -r /var/lib/docker/dumps');
    });
  },
);
