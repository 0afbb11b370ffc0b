// Cuts off the node of a PostgreSQL that stops slowly and has no pin to hold, only its user's constraint. An operator
// who follows the manual keeps every row. test/e2e/one-writer/ covers databases with a pin.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { at } from '../../support/at.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { until } from '../../support/until.ts';
import { adoptWithCli, type Installation, startInstallation, startTimeoutMs } from './installation.ts';
import { editShop, expectEveryRow } from './shop.ts';

const timeoutMs = 600_000;
/** PostgreSQL checks its lock file once a minute, and only then does the damage of a second writer show. */
const damageDelayMs = 90_000;
const slowShutdown = `    entrypoint:
      - sh
      - -c
      - start-postgres & trap 'sleep 25; su postgres -c "kill -INT -1"' TERM; wait; wait
    stop_signal: SIGTERM
    stop_grace_period: 60s
`;

describe.skipIf(engines.kind !== 'real')(
  `a network cut of a database without a pin (${enginesLabel})`,
  { timeout: timeoutMs },
  () => {
    let installation: Installation;
    let home: LabHost;

    const waitFor = <T>(what: string, check: () => Promise<T>) => until(check, what, 180_000, 500);
    const readNodeState = async (): Promise<string> =>
      (await installation.run(`docker node inspect -f '{{.Status.State}}' ${home.hostname}`)).out.trim();
    const countContainers = async (): Promise<number> =>
      (await installation.swarm.listContainers('shop_db')).length;

    const runManualCommand = async (index: number): Promise<void> => {
      const command = at(
        readShellBlocks('docs/apps/volumes.md', '## Survive a network cut').filter((block) =>
          block.includes('--availability'),
        ),
        index,
      );
      await installation.run(command.replace('web-2', home.hostname));
    };

    beforeAll(async () => {
      installation = await startInstallation();
      const { swarm, run } = installation;
      await adoptWithCli(installation);
      home = at(await swarm.listContainers('shop_db'), 0).host;
      editShop(swarm, '[node.role==worker]\n\n  writer:', `[node.hostname==${home.hostname}]\n\n  writer:`);
      editShop(swarm, '  db:\n', `  db:\n${slowShutdown}`);
      await run('skep stack deploy -c stacks/shop/stack.yml shop');
      await expectEveryRow(swarm);
    }, 2 * startTimeoutMs);
    afterAll(() => installation?.swarm.down());

    it('keeps every row if the operator runs the manual’s activation as soon as the node is Ready', async () => {
      await home.cut();
      await waitFor('the node is Down', async () => (await readNodeState()) === 'down');
      await runManualCommand(0);
      await home.heal();
      const checkAtMs = Date.now() + damageDelayMs;
      await waitFor('the node is Ready', async () => (await readNodeState()) === 'ready');
      expect(await countContainers()).toBe(1);
      await runManualCommand(1);
      let maxContainers = 0;
      await waitFor('any damage has had time to show', async () => {
        maxContainers = Math.max(maxContainers, await countContainers());
        return Date.now() > checkAtMs;
      });
      expect.soft(maxContainers).toBe(1);
      await expectEveryRow(installation.swarm);
      // A replacement that started late checks its lock file after that.
      await waitFor('the replacement has run for a minute', async () => Date.now() > checkAtMs + 30_000);
      await expectEveryRow(installation.swarm);
    });
  },
);
