// Follows docs/apps/database-backup.md on the reference swarm, with Debian's restic, and destroys the database's machine.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { installRestic } from '../../../lab/reference/restic.ts';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { type ManualShell, prepare, withReplacements } from '../../support/manual-shell.ts';
import { readSnippets } from '../../support/snippets.ts';
import { until } from '../../support/until.ts';
import {
  adoptWithCli,
  type Installation,
  runOnWorkstation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';

const timeoutMs = 180_000;

describe.skipIf(engines.kind !== 'real')(
  `the backup recipe (${enginesLabel})`,
  { timeout: 1_200_000 },
  () => {
    let installation: Installation;
    let shell: ManualShell;

    const findDatabase = async () => at(await installation.swarm.listContainers('shop_db'), 0);
    const query = async (sql: string): Promise<string> => {
      const { host, id } = await findDatabase();
      return (await host.exec(['docker', 'exec', id, 'psql', '-U', 'postgres', '-Atc', sql])).trim();
    };
    const countSnapshots = async (): Promise<number> =>
      JSON.parse(await prepare(shell, '. ./backup.env && restic snapshots --no-lock --json')).length;
    const waitForOutput = (line: string, pattern: RegExp) =>
      until(
        async () => {
          const { output } = await shell.paste(line);
          return pattern.test(output) || expect.fail(output);
        },
        `${line} prints ${pattern}`,
        timeoutMs,
        1_000,
      );
    /** The newest task only waits for the next day. */
    const waitForRun = (state: string) =>
      waitForOutput(
        "docker service ps --format '{{.CurrentState}}' backup_dump",
        new RegExp(`^Ready.*\n${state}`),
      );

    /** A lock holds pg_dump until its connection is cut. */
    const interruptDump = async (): Promise<void> => {
      const terminate = (condition: string): Promise<string> =>
        query(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE ${condition}`);
      const lock = query('BEGIN; LOCK orders; SELECT pg_sleep(600)').catch(() => undefined);
      await until(
        () => query("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'").then(Boolean),
        'the table is locked',
      );
      await prepare(shell, 'docker service update --detach --force backup_dump');
      await until(
        () => terminate("application_name = 'pg_dump' AND wait_event_type = 'Lock'").then(Boolean),
        'the dump is cut',
        timeoutMs,
      );
      await terminate("wait_event = 'PgSleep'");
      await lock;
    };

    beforeAll(async () => {
      installation = await startInstallation();
      const { swarm, run } = installation;
      const { url, image } = await installRestic(swarm);
      await run('docker service update --detach --label-add skep.disposable-volumes=/data shop_app');
      await adoptWithCli(installation, { protectData: true });
      await run('skep service pin --all');
      const addresses = { 'https://backup.example.com': url, 'registry.example.com/pg-restic:17': image };
      shell = withReplacements(
        {
          save: (name, text) =>
            writeFileSync(
              join(swarm.workstation.home, name),
              Object.entries(addresses).reduce((result, pair) => result.replaceAll(...pair), text),
            ),
          paste: async (line) => {
            const { code, out } = await runOnWorkstation(swarm, `exec 2>&1\n${line}`);
            return { code, output: out };
          },
        },
        { ...addresses, 'web-2': (await findDatabase()).host.hostname },
      );
      const settings = readSnippets('docs/apps/database-backup.md').filter(
        ({ language }) => language === 'ini',
      );
      shell.save('backup.env', at(settings, 0).text);
    }, 2 * startTimeoutMs);
    afterAll(() => installation?.swarm.down());

    it('reports a failed dump, and restores every row of the last backup on a blank machine', async () => {
      const { swarm, run } = installation;
      let rowsBeforeBackup = 0;
      await checkConsoleExamples('docs/apps/database-backup.md', shell, {
        before: {
          'skep problems': async () => {
            await waitForRun('Complete');
            expect(await countSnapshots()).toBe(1);
            await interruptDump();
            await waitForRun('Failed');
            expect(await countSnapshots()).toBe(1);
            await waitForOutput('skep problems --format json', /RUN_FAILED/);
          },
          'skep service update --force': async () => {
            await swarm.waitUntilReady();
            rowsBeforeBackup = (await swarm.checkRows()).acknowledged;
          },
          'skep service scale backup_dump=0': async () => {
            await waitForRun('Complete');
            expect(await countSnapshots()).toBe(2);
            const { host } = await findDatabase();
            await swarm.replaceHost(host);
            await host.exec(['sh', '-c', (await run('skep host add --allow full')).out]);
            await waitForOutput('skep problems', /skep host replace/);
          },
          'skep stack deploy -c restore.yml': async () => {
            expect((await swarm.checkRows()).lost).toContain(1);
            // A backup of the empty database must not become the latest snapshot.
            await prepare(shell, 'docker service scale --detach backup_dump=1');
            await waitForRun('Failed');
            await prepare(shell, 'docker service scale --detach backup_dump=0');
            expect(await countSnapshots()).toBe(2);
          },
          'skep stack rm': async () => {
            const dump = `. ./backup.env && restic dump latest /tmp/db.dump | grep -acP '\\d\\t\\d{4}-\\d\\d-\\d\\d '`;
            expect(await query('SELECT count(*) FROM orders')).toBe((await prepare(shell, dump)).trim());
          },
        },
      });
      expect(rowsBeforeBackup).toBeGreaterThan(0);
      expect((await swarm.checkRows()).lost.filter((row) => row <= rowsBeforeBackup)).toEqual([]);
      await waitForRun('Complete');
      expect(await countSnapshots()).toBe(3);
      await until(() => run('skep problems'), 'no problem is left', timeoutMs, 1_000);
    });

    it('fails to restore over existing tables, and changes no row', async () => {
      const { lost } = await installation.swarm.checkRows();
      expect(await shell.paste('skep stack deploy -c restore.yml restore')).toEqual({
        code: 1,
        output: expect.stringContaining('restore_load'),
      });
      await waitForOutput('skep service logs restore_load', /already exists/);
      expect((await installation.swarm.checkRows()).lost).toEqual(lost);
    });
  },
);
