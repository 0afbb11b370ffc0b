// Measures typing in the filter of a long console list in a real browser, from the key press to the painted
// rows.
import type { Page } from 'playwright-core';
import { getConsoleUrl, openBrowser, openBrowserSession, signIn } from '../../test/support/browser.ts';
import { callDocker } from '../../test/support/docker.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, MeasureRow, Sample } from '../measure.ts';
import { startBenchServer } from '../server.ts';

const createRow = (id: string, what: string): MeasureRow => ({
  id,
  what,
  unit: 'ms',
  compare: 'difference',
  goal: 50,
});

/** Returns the duration of two idle frames, in milliseconds. */
const measureIdleFrames = (page: Page): Promise<number> =>
  page.evaluate(async () => {
    const startedAt = performance.now();
    for (let frame = 0; frame < 2; frame += 1) await new Promise(requestAnimationFrame);
    return performance.now() - startedAt;
  });

/** Presses a key that changes the number of rows, and measures the time until they are painted. */
const measureKeyPress = async (page: Page, key: string): Promise<{ ours: number; reference: number }> => {
  const idleFramesMs = await measureIdleFrames(page);
  const painted = page.evaluate(async () => {
    const status = document.querySelector('search [role=status]');
    if (!status) throw new Error('there is no filter');
    let startedAt = 0;
    addEventListener('keydown', () => (startedAt = performance.now()), { once: true, capture: true });
    await new Promise<void>((resolve) => {
      new MutationObserver((_, observer) => {
        observer.disconnect();
        resolve();
      }).observe(status, { childList: true, characterData: true, subtree: true });
    });
    for (let frame = 0; frame < 2; frame += 1) await new Promise(requestAnimationFrame);
    return performance.now() - startedAt;
  });
  // This round trip ensures that the listener is installed before the key is pressed.
  await page.evaluate(() => null);
  await page.keyboard.press(key);
  return { ours: await painted, reference: idleFramesMs };
};

export const consoleFilter: Measure = {
  rows: [
    createRow(
      'consoleServices',
      'A letter in the filter of 2,000 services, until the list is painted, against two empty frames',
    ),
    createRow(
      'consoleNodes',
      'A letter in the filter of 1,000 nodes, until the list is painted, against two empty frames',
    ),
  ],
  run: async (context) => {
    const [nodes, services] = context.short ? [12, 120] : [1_000, 2_000];
    const { system, cluster } = await startBenchServer(context, { nodes });
    const [manager] = system.machines.hosts;
    if (!manager) throw new Error('no host');
    for (let index = 0; index < services; index += 1)
      await callDocker(manager, 'POST', '/services/create', {
        Name: `service-${index}`,
        Labels: { 'com.docker.stack.namespace': `stack-${index % 100}` },
        TaskTemplate: { ContainerSpec: { Image: `bb:${index % 9}` } },
        Mode: { Replicated: { Replicas: 0 } },
      });
    await until(
      async () => {
        const { services: connection } = await system.graphql(
          'query($cluster: ID!) { services(cluster: $cluster, first: 1) { totalCount } }',
          { cluster },
        );
        return connection?.totalCount === services;
      },
      'all services are known',
      120_000,
    );
    const browser = await context.manage(openBrowser, (started) => started.close());
    const { page } = await openBrowserSession(browser);
    await signIn(page, getConsoleUrl(system), system.server.adminKey);

    const measure = async (path: string, initialText: string) => {
      await page.goto(new URL(path, getConsoleUrl(system)).href);
      const field = page.locator('input[data-page-filter]');
      await field.fill(initialText);
      const samples: Sample[] = [];
      for (let round = 0; round < context.rounds; round += 1)
        for (const key of ['1', 'Backspace']) samples.push(await measureKeyPress(page, key));
      return samples;
    };
    return {
      consoleServices: await measure('/services', 'service-'),
      consoleNodes: await measure('/nodes', manager.hostname.replace(/\d+$/, '')),
    };
  },
};
