// Four operator scenarios on real engines, starting from three empty hosts. Each runs with the mouse, and
// with the keyboard alone.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../lab/engines/lab.ts';
import { findRealEngineBlocker } from '../../lab/machines.ts';
import {
  type BareServer,
  installCurl,
  pasteOnHost,
  resetToBareHost,
  startBareServer,
} from '../support/bare-hosts.ts';
import { browserSkipReason, openBrowser, openBrowserSession, signIn } from '../support/browser.ts';
import { engines } from '../support/engines.ts';
import { createInputDevice, type InputDevice } from '../support/input-devices.ts';
import { connectToLabServer, type LabServerClient } from '../support/lab-server-client.ts';
import { hasFewRepetitions } from '../support/repetitions.ts';
import { deployAndRollBack, fixMissingTasks, formSwarm, readLogsWhileDrained } from './scenarios.ts';

const version = engines.kind === 'real' ? engines.version : '20.10';

describe.skipIf(browserSkipReason ?? findRealEngineBlocker())(
  `scenarios in the console (real engines ${version})`,
  {
    // Two browsers and three engines share the machine, and a story has dozens of steps.
    timeout: 600_000,
  },
  () => {
    let folder: string;
    let lab: Lab;
    let hosts: LabHost[];
    let browser: Browser;
    let running: BareServer;
    let server: LabServerClient;
    let hands: InputDevice[] = [];
    const faults: string[][] = [];

    const enter = async (name: InputDevice['name']): Promise<InputDevice> => {
      const visited = await openBrowserSession(browser, { ignoreHTTPSErrors: true });
      faults.push(visited.faults);
      await signIn(visited.page, server.url, running.key);
      return createInputDevice(name, visited.page);
    };
    /** An empty one. */
    const startServer = async (name: string): Promise<void> => {
      const { netns, address } = lab;
      running = await startBareServer({ netns, address, dataDir: join(folder, name) });
      server = await connectToLabServer(lab, lab, running.key);
    };
    const form = async (name: InputDevice['name']): Promise<InputDevice> => {
      const hand = await enter(name);
      await formSwarm(hand, {
        hosts: hosts.length,
        paste: (line) => Promise.all(hosts.map((host) => pasteOnHost(host, line))),
      });
      return hand;
    };
    /** As two people who work at the same time. */
    const both = <Result>(story: (hand: InputDevice) => Promise<Result>): Promise<Result[]> =>
      Promise.all(hands.map(story));

    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'skep-stories-'));
      lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('st'), subnet: '10.85.0' });
      const opening = openBrowser();
      hosts = await Promise.all([0, 1, 2].map(() => lab.addHost({ version })));
      await Promise.all([installCurl(hosts), ...hosts.map((host) => host.importImage())]);
      browser = await opening;
    }, 600_000);

    afterAll(async () => {
      await browser?.close();
      await server?.close();
      await running?.stop();
      await lab?.down();
      rmSync(folder, { recursive: true, force: true });
    });

    it.skipIf(hasFewRepetitions)('adds three hosts and forms a swarm with the keyboard', async () => {
      await startServer('first');
      const { page } = await form('keyboard');
      await page.context().close();
      await Promise.all([server.close(), running.stop(), ...hosts.map(resetToBareHost)]);
    });

    it('adds three hosts and forms a swarm with the mouse', async () => {
      await startServer('second');
      hands = [await form('mouse')];
      if (!hasFewRepetitions) hands.push(await enter('keyboard'));
      expect(hands[0]?.count()).toBeLessThan(10);
    });

    it('a stack is deployed and rolled back', async () => {
      const { nodes } = await server.graphql('{ nodes { edges { node { id } } } }');
      const all = nodes.edges.map(({ node }: { node: { id: string } }) => node.id);
      await server.perform('updateNodeLabels', {
        nodes: all,
        set: hands.map(({ name }) => ({ key: name, value: 'yes' })),
      });
      await both((hand) => deployAndRollBack(hand, hand.name));
    });

    it('logs continue while a node is drained, explain the move, and lose no line', async () => {
      const node = hosts[2]?.hostname ?? '';
      let drained: Promise<unknown> | null = null;
      let reading = 0;
      await both((hand) =>
        readLogsWhileDrained(hand, async () => {
          reading += 1;
          // Once, when everybody reads.
          if (reading === hands.length)
            drained = server.perform('drainNodes', { nodes: [node], reason: 'new kernel' });
          await drained;
          return node;
        }),
      );
    });

    it('a service without a running task is fixed from the overview, in at most four clicks', async () => {
      const { nodes } = await server.graphql('{ nodes { edges { node { id } } } }');
      for (const { name } of hands) {
        const input = {
          nodes: nodes.edges.map(({ node }: { node: { id: string } }) => node.id),
          remove: [name],
          reason: 'relabel after disk swap',
        };
        // A swarm that is created in the console has full protection.
        expect((await server.perform('updateNodeLabels', input)).failure?.code).toBe('PROTECTED_SERVICE');
        const forced = await server.perform('updateNodeLabels', {
          ...input,
          override: ['PROTECTED_SERVICE'],
        });
        expect(forced.state).toBe('SUCCEEDED');
      }
      for (const clicks of await both((hand) => fixMissingTasks(hand, hand.name)))
        expect(clicks).toBeLessThanOrEqual(4);
      expect(faults.flat()).toEqual([]);
    });
  },
);
