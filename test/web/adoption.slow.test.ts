// The console offers the access presets, shows what it found before a swarm is adopted, and revokes a line.
import { expect, it, onTestFinished } from 'vitest';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { startSystem } from '../support/system.ts';
import { createUnadoptedSwarm } from '../support/unadopted-swarm.ts';

it.skipIf(browserSkipReason)('leads from the install command to an adopted swarm', async () => {
  const system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 1 });
  onTestFinished(() => system.stop());
  const worker = await createUnadoptedSwarm(system);
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const { page, faults } = await openBrowserSession(browser);
  await signIn(page, getConsoleUrl(system), system.server.adminKey);
  await page.goto(new URL('/nodes/add', getConsoleUrl(system)).href);

  expect(await page.getByRole('radio', { name: /^Restricted/ }).isChecked()).toBe(true);
  await page.getByRole('radio', { name: /^Full.*root on these hosts/ }).check();
  await page.getByRole('radio', { name: /^Read-only/ }).check();
  await page.getByRole('button', { name: 'Create install command' }).click();
  expect(await page.getByLabel('install command').inputValue()).toContain('SKEP_ALLOW=reads,');

  await page.getByRole('button', { name: 'Adopt it' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByText('Stacks: proxy (1 service), shop (2 services)').waitFor();
  expect(await dialog.innerText()).toMatch(/proxy_nginx .*docker\.sock.*1 node without an agent/s);
  expect(await dialog.getByLabel('command for these hosts').inputValue()).toBe(
    'skep host add --allow full --hosts 2',
  );
  expect(await findViolations(page)).toEqual([]);
  await system.enrol(worker);
  await dialog.getByText('without an agent').waitFor({ state: 'detached' });

  await dialog.getByRole('textbox', { name: /^Name/ }).and(page.locator(':focus')).fill('production');
  await dialog.getByRole('button', { name: /^Adopt/ }).click();
  await page.getByRole('heading', { name: 'Add it to production' }).waitFor();
  await page.getByRole('link', { name: 'Open the overview of production' }).waitFor();
  expect((await system.graphql('{ clusters { protection } }')).clusters).toEqual([{ protection: 'FULL' }]);
  await page.getByText(`${worker.hostname} is in production`).waitFor();

  await page.goto(new URL('/nodes', getConsoleUrl(system)).href);
  // On the fast clock, the line from the form could expire during the test.
  await system.graphql('mutation { createEnrolment(input: { name: "pool", minutes: 1000 }) { secret } }');
  const line = page.getByRole('table', { name: 'Install commands' }).getByRole('row', { name: /^pool/ });
  await line.getByRole('cell', { name: 'first admin' }).waitFor();
  expect(await findViolations(page)).toEqual([]);
  await line.getByRole('button', { name: 'Revoke the install command pool' }).click();
  await dialog.getByRole('button', { name: /^Revoke/ }).click();
  await line.waitFor({ state: 'detached' });
  const { enrolments } = await system.graphql('{ enrolments { hostName state } }');
  expect(enrolments).toContainEqual({ hostName: 'pool', state: 'REVOKED' });
  expect(faults).toEqual([]);
});
