// The fixture for tests of single console pages: a system with a swarm and a signed-in user.
import type { Browser, Page } from 'playwright-core';
import type { EngineKind } from '../../lab/machines.ts';
import { getConsoleUrl, openBrowser, openBrowserSession, signIn } from './browser.ts';
import { createPerform, type Perform } from './perform.ts';
import { type System, startSystem } from './system.ts';

export type ConsoleFixture = {
  system: System;
  cluster: string;
  perform: Perform;
  browser: Browser;
  page: Page;
  faults: string[];
  /** Navigates to a path of the console. */
  goto(path: string): Promise<void>;
  stop(): Promise<void>;
};

const simulated: EngineKind = { kind: 'simulated', version: '28.5', speed: 10 };

/**
 * Uses simulated engines, because what the pages show does not depend on the engine. main-job.test.ts covers
 * real ones.
 */
export const startConsoleFixture = async ({
  hosts,
  managers = 1,
  ...options
}: {
  hosts: number;
  managers?: number;
} & Pick<Parameters<typeof startSystem>[0], 'agentEnv'>): Promise<ConsoleFixture> => {
  const system = await startSystem({ engines: simulated, hosts, ...options });
  const browser = await openBrowser();
  const cluster = await system.formSwarm({ managers });
  const { page, faults } = await openBrowserSession(browser);
  await signIn(page, getConsoleUrl(system), system.server.adminKey);
  return {
    system,
    cluster,
    perform: createPerform(system.server.url, system.server.adminKey),
    browser,
    page,
    faults,
    goto: async (path) => void (await page.goto(new URL(path, getConsoleUrl(system)).href)),
    stop: async () => {
      await browser.close();
      await system.stop();
    },
  };
};
