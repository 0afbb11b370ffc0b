// A browser goes from the problem of a full disk to freed space, and edits a config. The disk and the
// container are the judges.
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../lab/host.ts';
import { at } from '../support/at.ts';
import { getSystemdSkipReason } from '../support/booted-machine.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { chooseAction, confirmAction, openPage, waitForOutcome } from '../support/console-actions.ts';
import { docker } from '../support/docker.ts';
import { engines, enginesLabel } from '../support/engines.ts';
import { createPerform } from '../support/perform.ts';
import { createService, gracefulCommand } from '../support/services.ts';
import { type System, startSystem } from '../support/system.ts';
import { startUnitAgentOnDisk } from '../support/unit-agent.ts';
import { until } from '../support/until.ts';
import { waitForProblemToEnd } from '../support/wait-for-problem.ts';

const diskBytes = 120 * 2 ** 20;
const onlyWorkers = { Placement: { Constraints: ['node.role==worker'] } };

describe.skipIf(engines.kind !== 'real' || browserSkipReason || getSystemdSkipReason() !== null)(
  `disks, volumes and configs in the console, on ${enginesLabel}`,
  () => {
    let system: System;
    let cluster: string;
    let manager: LabHost;
    let worker: LabHost;
    let browser: Browser;
    let page: Page;
    let faults: string[];
    const onWorker = async (script: string): Promise<string> =>
      (await worker.exec?.(['bash', '-ec', script])) ?? '';
    const runInTask = (name: string, command: string): Promise<string> =>
      onWorker(`docker exec $(docker ps -qf name=^${name}[.]) busybox ${command}`);
    const readUsedBytes = async (): Promise<number> =>
      Number(await onWorker('df -B1 --output=used /var/lib/docker | tail -n 1'));

    beforeAll(async () => {
      system = await startSystem({ engines, hosts: 1 });
      manager = at(system.members, 0).host;
      worker = await system.machines.addHost();
      await system.enrol(worker, startUnitAgentOnDisk(diskBytes));
      await Promise.all([manager.importImage?.(), worker.importImage?.()]);
      cluster = await system.formSwarm();
      browser = await openBrowser();
      ({ page, faults } = await openBrowserSession(browser));
      await signIn(page, getConsoleUrl(system), system.server.adminKey);
    }, 400_000);
    afterEach(() => expect(faults).toEqual([]));
    afterAll(async () => {
      await browser?.close();
      await system?.stop();
    });

    it('leads from a disk that logs have filled to freed space', { timeout: 400_000 }, async () => {
      // The engine adds about 71 bytes to each line.
      const lines = Math.round((0.965 * diskBytes - (await readUsedBytes())) / 2_071);
      const print = `yes $(head -c 2000 /dev/zero | tr '\\0' x) | head -n ${lines}`;
      await createService(manager, {
        name: 'noisy',
        command: ['sh', '-c', `${print}; ${at(gracefulCommand, 2)}`],
        template: onlyWorkers,
      });
      await page.locator('[data-problem=DISK_FULL]').getByRole('link', { name: 'Free disk space' }).click();
      expect(await readUsedBytes()).toBeGreaterThan(0.9 * diskBytes);
      const section = page.getByRole('region', { name: 'Disk usage' });
      const dialog = page.getByRole('dialog');
      await section.getByText('The logs of noisy have no limit').waitFor();
      expect(await findViolations(page)).toEqual([]);
      await section.getByRole('button', { name: 'Limit logs' }).click();
      await confirmAction(dialog, 'Limit logs', '');
      await section.getByText('The logs of ended tasks of noisy').waitFor();
      await section.getByRole('button', { name: 'Remove old logs' }).click();
      await dialog.getByText('1 stopped container').waitFor();
      await confirmAction(dialog, 'Remove old logs', '');
      await until(async () => (await readUsedBytes()) < diskBytes / 2, 'the disk has room', 60_000);
      await waitForProblemToEnd(system, 'DISK_FULL');
      expect(await docker(manager, 'service', 'ls')).toContain('1/1');
      expect(await onWorker('docker inspect -f {{.HostConfig.LogConfig}} $(docker ps -q)')).toContain('10m');
    });

    it('reads and edits a config, and lists the volumes of its service', async () => {
      const perform = createPerform(system.server.url, system.server.adminKey);
      await perform('createConfig', { cluster, name: 'site', value: 'greeting = grüß dich\n' });
      const created = await perform('createService', {
        cluster,
        name: 'web',
        image: 'bb:1',
        command: gracefulCommand,
        configs: [{ ref: 'site', fileName: '/site.conf' }],
        mounts: [
          { type: 'VOLUME', source: 'data', target: '/data' },
          { type: 'VOLUME', target: '/anonymous' },
        ],
        constraints: ['node.role==worker'],
        waitSeconds: 100,
      });
      expect(created).toMatchObject({ failure: null, state: 'SUCCEEDED' });
      await onWorker('head -c 3M /dev/zero > /var/lib/docker/volumes/data/_data/file');
      await onWorker('docker create --name alone --network none -v extra:/extra bb:1 true');

      await openPage(page, 'Volumes');
      for (const name of [
        `data ${worker.hostname} 3.0 MiB web`,
        `anonymous ${worker.hostname} 0 B web`,
        `extra ${worker.hostname} 0 B alone (container)`,
      ])
        await page.getByRole('row', { name }).waitFor();

      await page.goto(new URL('/secrets', getConsoleUrl(system)).href);
      const dialog = await chooseAction(page, 'Actions for site', 'Edit');
      await dialog.getByText('Restarts the tasks of web.').waitFor();
      const content = dialog.getByLabel('Content');
      expect(await content.inputValue()).toBe(await runInTask('web', 'cat /site.conf'));
      await content.press('Control+End');
      await content.pressSequentially('port = 80');
      await confirmAction(dialog, 'Save', '');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      expect(await runInTask('web', 'cat /site.conf')).toBe('greeting = grüß dich\nport = 80');
    });
  },
);
