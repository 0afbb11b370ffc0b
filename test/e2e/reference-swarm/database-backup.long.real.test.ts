// Follows docs/apps/database-backup.md on the reference swarm, with Debian's restic, and disturbs the backup's schedule.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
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
    const listStates = "docker service ps --format '{{.CurrentState}}' backup_dump";
    /** The health check keeps a task in the state Starting until its first backup is complete. */
    const waitForBackup = () => waitForOutput(listStates, /^Running/);
    const waitForFailure = () => waitForOutput(listStates, /^Ready.*\nFailed/);
    const waitForNoProblem = () =>
      until(() => installation.run('skep problems'), 'no problem is left', timeoutMs, 1_000);
    const waitForSnapshotAfter = (count: number, beforeCheck?: () => Promise<unknown>) =>
      until(
        async () => {
          await beforeCheck?.();
          return (await countSnapshots()) > count || expect.fail(await prepare(shell, listStates));
        },
        'the next backup is made',
        90_000,
        2_000,
      );

    const terminate = (condition: string): Promise<string> =>
      query(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE ${condition}`);
    const blockedDump = "application_name = 'pg_dump' AND wait_event_type = 'Lock'";
    /** Holds every pg_dump with a lock on a table that the recipe's own query does not read. */
    const whileDumpsHang = async (action: () => Promise<unknown>): Promise<void> => {
      await query('CREATE TABLE IF NOT EXISTS locked ()');
      const lock = query('BEGIN; LOCK locked; SELECT pg_sleep(600)').catch(() => undefined);
      await until(
        () => query("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'").then(Boolean),
        'the table is locked',
      );
      try {
        await action();
      } finally {
        await terminate("wait_event = 'PgSleep'");
        await lock;
      }
    };
    const interruptDump = (): Promise<void> =>
      whileDumpsHang(async () => {
        await prepare(shell, 'docker service update --detach --force backup_dump');
        await until(() => terminate(blockedDump).then(Boolean), 'the dump is cut', timeoutMs);
      });

    /**
     * Creates the page's backup service anew with shorter times, and waits for its first snapshot. It runs on a worker,
     * because the manager has the repository.
     * @returns the host of its task.
     */
    const deployWithTimes = async (times: Record<string, string>): Promise<LabHost> => {
      const { text } = at(
        readSnippets('docs/apps/database-backup.md').filter(({ text }) => text.startsWith('# backup.yml')),
        0,
      );
      const onWorker = {
        '    deploy:': '    deploy:\n      placement: { constraints: [node.role==worker] }',
      };
      shell.save(
        'short.yml',
        Object.entries({ ...times, ...onWorker }).reduce((result, pair) => result.replaceAll(...pair), text),
      );
      await shell.paste('docker service rm backup_dump || true; . ./backup.env && restic init');
      const count = await countSnapshots();
      await prepare(shell, 'docker stack deploy --detach -c short.yml backup');
      await waitForSnapshotAfter(count);
      await waitForBackup();
      return at(await installation.swarm.listContainers('backup_dump'), 0).host;
    };

    beforeAll(async () => {
      installation = await startInstallation();
      const { swarm, run } = installation;
      const { url, image } = await installRestic(swarm);
      await run('docker service update --detach --label-add skep.disposable-volumes=/data shop_app');
      await adoptWithCli(installation, { protection: '--protect' });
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

    /** @returns the number of rows that the backup must have. */
    const backUpNow = async (): Promise<number> => {
      await installation.swarm.waitUntilReady();
      const count = Number(await query('SELECT count(*) FROM orders'));
      expect(count).toBeGreaterThan(0);
      await prepare(shell, 'skep service update --force backup_dump');
      return count;
    };
    const stopClients = () =>
      checkConsoleExamples('docs/apps/database-backup.md', shell, { section: '## Restore the database' });
    const loadDump = async (minRows: number): Promise<void> => {
      const snapshots = await countSnapshots();
      await checkConsoleExamples('docs/apps/database-backup.md', shell, {
        section: '## Load the dump',
        before: {
          'skep service scale shop_app': async () => {
            const dump = `. ./backup.env && restic dump latest db.dump | grep -acP '\\d\\t\\d{4}-\\d\\d-\\d\\d '`;
            const rows = await query('SELECT count(*) FROM orders');
            expect(rows).toBe((await prepare(shell, dump)).trim());
            expect(Number(rows)).toBeGreaterThanOrEqual(minRows);
          },
          'skep service scale backup_dump=1': async () => {
            await installation.swarm.waitUntilReady();
          },
        },
      });
      expect(await countSnapshots()).toBe(snapshots + 1);
      await waitForNoProblem();
    };

    it('ends the note without a restart of the database, and reports a failed dump once', async () => {
      await waitForOutput('skep problems', /Skep knows of no backup of/);
      const { id } = await findDatabase();
      await checkConsoleExamples('docs/apps/database-backup.md', shell, {
        section: '## Create the repository',
      });
      await checkConsoleExamples('docs/apps/database-backup.md', shell, {
        section: '## Back up every day',
        before: {
          'skep problems': async () => {
            expect(await countSnapshots()).toBe(1);
            await interruptDump();
            await waitForFailure();
            expect(await countSnapshots()).toBe(1);
            await waitForOutput('skep problems --format json', /RUN_FAILED/);
          },
        },
      });
      expect(await countSnapshots()).toBe(2);
      expect((await findDatabase()).id).toBe(id);
      await waitForNoProblem();
      expect(await prepare(shell, 'skep problems')).toContain('Skep knows of no backup of shop_writer');
    });

    it('restores every row of the last backup on a blank machine', async () => {
      const { swarm, run } = installation;
      const rows = await backUpNow();
      const snapshots = await countSnapshots();
      const { host } = await findDatabase();
      await swarm.replaceHost(host);
      await host.exec(['sh', '-c', (await run('skep host add --allow full')).out]);
      await waitForOutput('skep problems', /skep host replace \S+ \S+-2/);
      await stopClients();
      await checkConsoleExamples('docs/apps/database-backup.md', shell, {
        section: '## If the host is lost',
      });

      expect((await swarm.checkRows()).lost).toContain(1);
      // A database that has only been migrated must not become the latest snapshot.
      await query('CREATE TABLE orders (number int)');
      await prepare(shell, 'docker service scale --detach backup_dump=1');
      await waitForFailure();
      await prepare(shell, 'docker service scale --detach backup_dump=0');
      expect(await countSnapshots()).toBe(snapshots);
      await query('DROP TABLE orders');
      await waitForOutput('skep problems', /backup_dump has 0 replicas, so it makes no backups/);

      await loadDump(rows);
      expect((await swarm.checkRows()).lost.filter((row) => row <= rows)).toEqual([]);
    });

    it('restores a database that no longer starts, and keeps its corrupt volume until then', async () => {
      const { swarm, run } = installation;
      const rows = await backUpNow();
      const { host, id } = await findDatabase();
      const listVolumes = async () => (await host.exec(['docker', 'volume', 'ls', '--quiet'])).split('\n');
      const listCreated = () =>
        host.exec('docker ps --quiet --filter volume=shop_db_data --filter status=created'.split(' '));
      const corrupt = 'head -c 8192 /dev/urandom > $(find /var/lib/postgresql/data -name pg_control)';
      await host.exec(['sh', '-c', `docker exec ${id} sh -c '${corrupt}' && docker kill ${id}`]);
      await waitForOutput('skep problems --format json', /CRASH_LOOP/);
      await waitForOutput('skep service logs shop_db', /control file|database files are incompatible/);

      await stopClients();
      await checkConsoleExamples('docs/apps/database-backup.md', shell, {
        section: '## If the volume is corrupt',
        // The update then ends a task that waits for its restart, whose container has never run.
        before: { 'skep service update': () => until(listCreated, 'a task waits', timeoutMs, 200) },
      });
      await loadDump(rows);
      expect(await listVolumes()).toContain('shop_db_data');
      expect(await shell.paste('skep volume rm shop_db_data --node web-2')).toEqual({
        code: 3,
        output: expect.stringContaining('may be the last'),
      });
      await checkConsoleExamples('docs/apps/database-backup.md', shell, {
        section: '## Remove the corrupt volume',
      });
      expect(await listVolumes()).not.toContain('shop_db_data');

      // The stack file that the page asks for keeps the restored rows.
      const { lost } = await swarm.checkRows();
      await run('sed -i s/db_data/db_data_2/ stacks/shop/stack.yml');
      await run('skep stack deploy -c stacks/shop/stack.yml shop');
      await run('skep service update --label-add skep.disposable-volumes=/data shop_app');
      await swarm.waitUntilReady();
      expect((await swarm.checkRows()).lost).toEqual(lost);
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

    it('replaces existing tables with the flags of the page', async () => {
      await prepare(shell, 'docker service scale --detach shop_writer=0');
      await query('DELETE FROM orders WHERE number = 1');
      await prepare(shell, "RESTORE_FLAGS='--clean --if-exists' skep stack deploy -c restore.yml restore");
      expect(await query('SELECT count(*) FROM orders WHERE number = 1')).toBe('1');
      await prepare(shell, 'skep stack rm restore --yes');
    });

    it('makes the next backup after a docker system prune in every period', async () => {
      const host = await deployWithTimes({ '24h': '30s' });
      await waitForSnapshotAfter(await countSnapshots(), () =>
        host.exec(['docker', 'system', 'prune', '-f']),
      );
      expect(await prepare(shell, listStates)).not.toContain('Failed');
    });

    it('makes the next backup after a reboot of its node, without waiting for a day', async () => {
      const host = await deployWithTimes({ 'delay: 30m': 'delay: 30s' });
      const count = await countSnapshots();
      await host.powerOff();
      await host.start();
      await waitForSnapshotAfter(count);
      await waitForNoProblem();
    });

    it('holds up no maintenance of the workers', async () => {
      await deployWithTimes({});
      const workers = installation.swarm.hosts
        .map(({ hostname }) => hostname)
        .filter((name) => name !== 'manager');
      await prepare(
        shell,
        `skep maintenance roll ${workers.join(' ')} --graceful --proceed none --reason patch`,
      );
      await waitForBackup();
      await waitForNoProblem();
    });

    it('ends a dump that hangs, and reports it until a later attempt has succeeded', async () => {
      await deployWithTimes({
        'timeout 1h restic backup': 'timeout 20s restic backup',
        'delay: 30m': 'delay: 30s',
      });
      const count = await countSnapshots();
      await whileDumpsHang(async () => {
        await prepare(shell, 'docker service update --detach --force backup_dump');
        await waitForFailure();
        await waitForOutput('skep problems --format json', /RUN_FAILED/);
        await waitForOutput(listStates, /^Starting.*\nFailed/);
        expect((await shell.paste('skep problems --format json')).output).toContain('RUN_FAILED');
        expect(await countSnapshots()).toBe(count);
      });
      await waitForSnapshotAfter(count);
      await waitForNoProblem();
    });
  },
);
