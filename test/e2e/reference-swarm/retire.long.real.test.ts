// One command retires the machine of the database while the writer runs, and nothing sends the database back.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { type GitServer, startGitServer } from '../../support/git/http-server.ts';
import { readProblemHistory } from '../../support/problem-log.ts';
import { until } from '../../support/until.ts';
import {
  adoptWithCli,
  dataWarning,
  type Installation,
  runOnWorkstation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';

const timeoutMs = 300_000;

describe.skipIf(engines.kind !== 'real')(
  `retiring a machine of the reference swarm (${enginesLabel})`,
  { timeout: 2 * timeoutMs },
  () => {
    let installation: Installation;
    let gitServer: GitServer | undefined;
    let [old, next] = [] as unknown as [LabHost, LabHost];
    let runs: number[];
    let versionBeforeMove: number;
    let acknowledged = 0;

    const countRuns = (): number[] => ['shop_migrate', 'shop_backup'].map(installation.swarm.countRuns);
    const findDatabase = async () => at(await installation.swarm.listContainers('shop_db'), 0);
    const runWithoutDataWarning = async (line: string): Promise<void> => {
      const { out, err } = await installation.run(line);
      expect(out + err).not.toMatch(dataWarning);
      expect(out + err).not.toContain('stale copy');
    };
    /** Waits for a new row too, so that the writer is known to reach the database. */
    const expectEveryRow = async (): Promise<void> => {
      const { swarm } = installation;
      const before = Math.max(acknowledged, (await swarm.checkRows()).acknowledged);
      const report = await until(
        async () => {
          const current = await swarm.checkRows();
          return current.acknowledged > before ? current : null;
        },
        'the writer has written a new row',
        timeoutMs,
      );
      ({ acknowledged } = report);
      expect(report.lost).toEqual([]);
      expect((await swarm.listContainers('shop_db')).map(({ host }) => host.hostname)).toEqual([
        next.hostname,
      ]);
      expect(countRuns()).toEqual(runs);
    };

    beforeAll(async () => {
      installation = await startInstallation();
      await adoptWithCli(installation);
      const { swarm } = installation;
      old = (await findDatabase()).host;
      next = swarm.hosts.find((host) => host !== old && host !== swarm.manager) ?? expect.fail();
      // This release is the version from before the move. It leaves the migration and the backup as they are.
      await installation.run(
        "sed -i '0,/shop:1/s//shop:2/' stacks/shop/stack.yml && skep stack deploy -c stacks/shop/stack.yml shop",
      );
      const { out } = await installation.run('skep stack history shop');
      versionBeforeMove = Math.max(...[...out.matchAll(/^\d+/gm)].map(Number));
      runs = countRuns();
    }, startTimeoutMs);
    afterAll(async () => {
      await gitServer?.close();
      await installation?.swarm.down();
    });

    it('first refuses, names the folder of shop_app, and stops nothing', async () => {
      const before = await findDatabase();
      const { code, err } = await runOnWorkstation(
        installation.swarm,
        `skep decommission ${old.hostname} --move-data`,
      );
      expect(code, err).toBe(3);
      expect(err).toContain(`shop_app would leave the bind mount /srv/shop/data on ${old.hostname} behind`);
      expect(err).toContain('--leave-data shop_app');
      expect((await findDatabase()).id).toBe(before.id);
    });

    it('shows the move in a dry run', async () => {
      const { out } = await installation.run(
        `skep decommission ${old.hostname} --move-data --leave-data shop_app --dry-run`,
      );
      expect(out).toMatch(
        new RegExp(`^shop_db +shop_db_data +${old.hostname} +${next.hostname} +[\\d.]+ MiB +about \\d+`, 'm'),
      );
    });

    it('retires the machine with one command', async () => {
      const { run, swarm } = installation;
      const { err } = await run(`skep decommission ${old.hostname} --move-data --leave-data shop_app`);
      expect(err).toContain(`moving shop_db to ${next.hostname}`);
      expect((await run('docker node ls --format "{{.Hostname}}"')).out).not.toContain(old.hostname);
      expect(await old.exec(['docker', 'volume', 'ls', '--quiet'])).toContain('shop_db_data');
      await expectEveryRow();
      expect(await swarm.fetchPage()).toContain('from shop 2');
      await until(
        async () => (await runOnWorkstation(swarm, 'skep problems')).code === 0,
        'no problem is left',
        timeoutMs,
      );
    });

    it('keeps every row after a deployment of the unchanged file, although the old machine is back', async () => {
      // The machine returns with its stale copy, so that a lost pin would show.
      await installation.run(`skep swarm join --host ${old.hostname}`);
      const before = await findDatabase();
      await runWithoutDataWarning('skep stack deploy -c stacks/shop/stack.yml shop');
      expect((await findDatabase()).id).toBe(before.id);
      expect((await installation.run('skep volume ls --no-size --filter stale=true')).out).toMatch(
        new RegExp(
          `^shop_db_data +${old.hostname} .* stale copy \\(shop_db moved to ${next.hostname}\\)$`,
          'm',
        ),
      );
      await expectEveryRow();
    });

    it('keeps every row after a sync from git that restarts the database', async () => {
      const { run, swarm } = installation;
      const folder = join(swarm.workstation.stacksFolder, 'shop');
      const readFile = (name: string): string => readFileSync(join(folder, name), 'utf8');
      gitServer = await startGitServer({ netns: swarm.lab.netns });
      const origin = await gitServer.createRepository('infra');
      await origin.commit(
        Object.fromEntries(readdirSync(folder).map((name) => [`shop/${name}`, readFile(name)])),
      );
      await run(`skep repo add infra ${origin.url}`);
      await run("skep stack follow --repo infra -c '*/stack.yml' --approve --yes");
      await origin.commit({ 'shop/stack.yml': readFile('stack.yml').replace('postgres:1', 'postgres:2') });
      await runWithoutDataWarning('skep repo sync infra');
      await until(
        async () => (await swarm.listContainers('shop_db'))[0]?.image === 'postgres:2',
        'the commit is deployed',
        timeoutMs,
      );
      await expectEveryRow();
    });

    it('keeps every row after a rollback to a version from before the move', async () => {
      await runWithoutDataWarning(`skep stack rollback shop --to ${versionBeforeMove}`);
      expect((await findDatabase()).image).toBe('postgres:1');
      await expectEveryRow();
    });

    it('keeps every row after a patch of every node', async () => {
      const { run, swarm } = installation;
      for (const host of [old, next, swarm.manager]) {
        const override = host === swarm.manager ? '--override manager-outage,hosts-skep' : '';
        const { out } = await run(
          `skep maintenance roll ${host.hostname} --graceful ${override} --reason patch --no-wait --quiet || [ $? = 4 ]`,
        );
        await until(
          async () => (await run('skep maintenance show')).out.includes('waiting for your go-ahead'),
          `${host.hostname} is drained`,
          timeoutMs,
        );
        await host.stop();
        await host.powerOff();
        await host.start();
        await run(`skep maintenance proceed ${host.hostname} && skep op wait ${out.trim()}`);
      }
      await expectEveryRow();
      const history = await readProblemHistory(swarm.workstation.home);
      expect(history.filter(({ kind }) => kind === 'STALE_DATA')).toEqual([]);
    });
  },
);
