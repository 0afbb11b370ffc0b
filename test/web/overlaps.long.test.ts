// The console shows an overlap that has ended, and dismisses it.
import { describe, expect, it, onTestFinished } from 'vitest';
import { startOverlapFixture } from '../server/features/monitoring/overlaps/fixture.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { confirmAction } from '../support/console-actions.ts';

describe.skipIf(browserSkipReason)(
  `overlaps in the console${browserSkipReason ?? ''}`,
  { timeout: 300_000 },
  () => {
    it('dismisses an overlap with its button', async () => {
      const swarm = await startOverlapFixture();
      onTestFinished(() => swarm.system.stop());
      const name = await swarm.deployDatabase('shop');
      await swarm.scaleWithDocker(name, 2);
      await swarm.waitForOverlaps(name, /^several tasks/);
      await swarm.waitForAgent('the agent has noted the overlap', ({ isOpen }) => isOpen);
      await swarm.scaleWithDocker(name, 1);
      await swarm.waitForOverlaps(name, /wrote to/);

      const browser = await openBrowser();
      onTestFinished(() => browser.close());
      const { page, faults } = await openBrowserSession(browser);
      await signIn(page, getConsoleUrl(swarm.system), swarm.system.server.adminKey);
      const problem = page.locator('[data-problem=VOLUME_OVERLAP]');
      await problem.getByRole('button', { name: 'Dismiss' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByText(/Check the data of shop_db/).waitFor();
      expect(await findViolations(page)).toEqual([]);
      await confirmAction(dialog, 'Dismiss', 'no row is lost');
      await problem.waitFor({ state: 'detached' });
      expect(await swarm.listOverlaps(name)).toEqual([]);
      expect(faults).toEqual([]);
    });
  },
);
