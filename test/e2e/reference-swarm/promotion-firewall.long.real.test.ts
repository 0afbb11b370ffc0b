// Promotes the node of the pinned database while its firewall blocks 2377/tcp. The operator follows only the printed
// steps, and PostgreSQL keeps every row.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { closePort } from '../../support/firewall.ts';
import { until } from '../../support/until.ts';
import {
  adoptWithCli,
  type Installation,
  runOnWorkstation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';
import { expectEveryRow } from './shop.ts';

const timeoutMs = 600_000;
const falseAdvice =
  /swarm leave|decommission|no longer a manager|before the recovery|quorum is lost|rpc error/i;

describe.skipIf(engines.kind !== 'real')(
  `a promotion behind a firewall (${enginesLabel})`,
  { timeout: timeoutMs },
  () => {
    let installation: Installation;
    let home: LabHost;
    let openPort: () => Promise<void>;

    const readOutput = async (line: string): Promise<string> => {
      const { out, err } = await runOnWorkstation(installation.swarm, line);
      return out + err;
    };
    const waitForOutput = (line: string, expected: RegExp): Promise<string> =>
      until(
        async () => {
          const output = await readOutput(line);
          expect(output).toMatch(expected);
          return output;
        },
        `${line} prints ${expected}`,
        120_000,
        2_000,
      );
    const inspectNode = (format: string): string => `docker node inspect -f '${format}' ${home.hostname}`;

    beforeAll(async () => {
      installation = await startInstallation();
      const { swarm, run } = installation;
      await adoptWithCli(installation, { protection: '--protect-data' });
      await run('skep service pin --all');
      await run('skep service update --yes --constraint-rm node.role==worker shop_db');
      home = at(await swarm.listContainers('shop_db'), 0).host;
      const from = swarm.manager.address;
      openPort = await closePort(home, { from, port: 2_377, protocol: 'tcp', target: 'DROP' });
    }, 2 * startTimeoutMs);
    afterEach(() => expectEveryRow(installation.swarm), timeoutMs);
    afterAll(() => installation?.swarm.down());

    it('is refused, also in a dry run', async () => {
      for (const flag of ['--dry-run', '--yes']) {
        const output = await readOutput(`skep node promote ${flag} ${home.hostname}`);
        expect(output).toContain('--override port-blocked');
        expect(output).toContain(`Open 2377/tcp on host ${home.hostname}`);
      }
      expect(await readOutput(inspectNode('{{.Spec.Role}}'))).toBe('worker\n');
    });

    it('is explained after docker node promote, and opening the port heals the node', async () => {
      await installation.run(`docker node promote ${home.hostname}`);
      const step = new RegExp(`open 2377/tcp on (host )?${home.hostname}`, 'i');
      const advice = await waitForOutput('skep cluster advice', step);
      await installation.run(`${/skep node .*pause.*/.exec(advice)?.[0] ?? expect.fail(advice)} --yes`);
      const outputs = [
        await waitForOutput('skep problems', step),
        await waitForOutput('skep node ls', /managers cannot connect to its manager port/),
      ];
      // The node alternates between Ready and Down, and the advice must hold for both.
      for (const state of [/^down/, /^ready/]) {
        await waitForOutput(inspectNode('{{.Status.State}}'), state);
        for (const line of ['skep cluster advice', 'skep problems']) {
          outputs.push(await readOutput(line));
          expect(outputs.at(-1)).toMatch(step);
        }
      }
      outputs.push(await waitForOutput(`skep preflight ${home.hostname}`, step));
      for (const output of outputs) expect(output).not.toMatch(falseAdvice);

      await openPort();
      await waitForOutput(
        inspectNode('{{.Status.State}} {{.ManagerStatus.Reachability}}'),
        /^ready reachable/,
      );
      await until(
        async () => (await installation.swarm.listContainers('shop_db')).length === 0,
        'the old task has stopped',
        120_000,
      );
      await installation.run(`skep node update --availability active --yes ${home.hostname}`);
      // shop_app has moved away, because it requires a worker. That problem stays.
      await until(
        async () => {
          expect(await readOutput('skep problems')).not.toMatch(/blocked port|is down/);
          return true;
        },
        'the problem has ended',
        120_000,
        2_000,
      );
    });
  },
);
