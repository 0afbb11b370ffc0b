// The command line of `skep-server`. Backups and restores are in features/admin/backup/.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createRequester } from '../../lab/client.ts';
import { startServer } from '../../lab/processes.ts';
import { postgresLacks } from '../support/database.ts';
import { runServerCommand } from '../support/server-command.ts';
import { until } from '../support/until.ts';

describe('skep-server', () => {
  it('prints its version, and help with the exit codes', async () => {
    const { version } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
    for (const args of [['version'], ['--version']])
      expect(await runServerCommand(args)).toMatchObject({ code: 0, text: `${version}\n` });
    const general = await runServerCommand(['help']);
    expect(general.code).toBe(0);
    for (const name of ['start', 'backup', 'restore', 'verify-audit', 'version']) {
      expect(general.text).toContain(`  ${name} `);
      const [command, flag] = [
        await runServerCommand(['help', name]),
        await runServerCommand([name, '--help']),
      ];
      expect(command).toEqual(flag);
      expect(command).toMatchObject({ code: 0, text: expect.stringMatching(/Exit codes/) });
      expect(command.text).toMatch(name === 'version' ? /Prints/ : /Example/);
    }
  });

  it.each([
    [['backup']],
    [['backup', '--too', 'x']],
    [['backup', '--to', 'x', '--verify', 'y']],
    [['restore']],
    [['start', 'now']],
    [['begin']],
  ])('%s is a usage error', async (args) => {
    expect(await runServerCommand(args)).toMatchObject({ code: 64, text: expect.stringContaining('help') });
  });

  it.skipIf(postgresLacks('the file that the verifier reads'))(
    'verifies an audit log as the standalone verifier does',
    async () => {
      const dir = mkdtempSync(join(tmpdir(), 'skep-'));
      const server = await startServer({ dir });
      onTestFinished(async () => {
        await server.stop();
        rmSync(dir, { recursive: true, force: true });
      });
      const graphql = createRequester(() => server.url, server.adminKey);
      await graphql('mutation { createEnrolment(input: { name: "a" }) { secret } }');
      await until(async () => (await graphql('{ auditHead { seq } }')).auditHead, 'the log is signed');
      expect(await runServerCommand(['verify-audit', join(dir, 'data', 'skep.db')])).toMatchObject({
        code: 0,
        text: expect.stringContaining('OK: nothing was changed'),
      });
      expect(await runServerCommand(['verify-audit'])).toMatchObject({ code: 64 });
    },
  );
});
