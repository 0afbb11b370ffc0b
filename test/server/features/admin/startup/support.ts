// Runs a server on a folder that the test damages, and follows the commands that its refusals print.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished } from 'vitest';
import { createRequester, postGraphQL } from '../../../../../lab/client.ts';
import { getDistPath } from '../../../../../lab/processes.ts';
import { type InProcessServer, startInProcessServer } from '../../../../support/in-process.ts';
import { runServerCommand } from '../../../../support/server-command.ts';

/** Returns the hash of each file. */
export const hashFolder = (folder: string): Record<string, string> =>
  Object.fromEntries(
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.isFile())
      .map((name) => [
        name,
        createHash('sha256')
          .update(readFileSync(join(folder, name)))
          .digest('hex'),
      ]),
  );

/** Returns an empty folder with its helpers. @param database the address of PostgreSQL; by default SQLite. */
export const createInstallation = (database?: string) => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const data = join(dir, 'data');
  const backup = join(dir, 'backup.tar.gz');
  const env = { SKEP_DATABASE: database };
  let server: InProcessServer | null = null;
  let adminKey = '';
  const stop = async (): Promise<void> => {
    await server?.stop();
    server = null;
  };
  onTestFinished(async () => {
    await stop();
    rmSync(dir, { recursive: true, force: true });
  });
  const graphql = (query: string) => createRequester(() => server?.url ?? '', adminKey)(query);
  /** @returns the admin key if it was a first start. */
  const start = async (): Promise<string> => {
    server = await startInProcessServer({ dir, env, web: null });
    adminKey = server.adminKey || adminKey;
    return server.adminKey;
  };
  const run = (...args: string[]) =>
    runServerCommand(args, { env: { ...env, SKEP_DATA_DIR: data, SKEP_PORT: '0' } });
  return {
    dir,
    data,
    env,
    backup,
    keyFile: join(data, 'server-key.pem'),
    start,
    stop,
    run,
    graphql,
    post: (query: string) => postGraphQL(server?.url ?? '', adminKey, query),
    getUrl: (): string => server?.url ?? '',
    useAdminKey: (key: string): void => {
      adminKey = key;
    },
    backUp: async (): Promise<void> => expect(await run('backup', '--to', backup)).toMatchObject({ code: 0 }),
    /** Checks that the start is refused and changes no file. @returns the message. */
    expectRefusal: async (text: string): Promise<string> => {
      const before = hashFolder(data);
      const message = await start().then(
        () => 'it started',
        (error: Error) => error.message,
      );
      expect(message).toContain(text);
      expect(hashFolder(data)).toEqual(before);
      return message;
    },
    /** Pastes the command of the way out that begins with `label` into a shell. */
    follow: async (message: string, label: string): Promise<string> => {
      const command = new RegExp(`^  - ${label}.*?: (.*)$`, 'm').exec(message)?.[1] ?? 'false';
      const script = `skep-server() { '${process.execPath}' '${getDistPath('server.cjs')}' "$@"; }; ${command.replace('BACKUP', backup)}`;
      return (await promisify(execFile)('bash', ['-c', script], { env: { ...process.env, ...env } })).stdout;
    },
    /** Starts the same installation again, adds an audit record, and verifies the log. */
    expectIntact: async (): Promise<void> => {
      expect(await start()).toBe('');
      await graphql('mutation { createEnrolment(input: {}) { secret } }');
      expect(await graphql('{ verifyAudit { ok } }')).toEqual({ verifyAudit: { ok: true } });
      await stop();
    },
  };
};

export type Installation = ReturnType<typeof createInstallation>;

/** Returns a stopped installation that has had its first start. */
export const createUsedInstallation = async (database?: string): Promise<Installation> => {
  const installation = createInstallation(database);
  await installation.start();
  await installation.stop();
  return installation;
};
