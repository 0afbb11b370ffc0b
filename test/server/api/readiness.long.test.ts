// /readyz names a full disk.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../../lab/processes.ts';
import { postgresLacks } from '../../support/database.ts';
import { runServerCommand } from '../../support/server-command.ts';

it.runIf(process.getuid?.() === 0 && !postgresLacks('a local disk'))(
  'names a full disk until there is space',
  async () => {
    const dir = mkdtempSync(join(tmpdir(), 'skep-'));
    const data = join(dir, 'data');
    mkdirSync(data);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16m', 'tmpfs', data]);
    onTestFinished(() => {
      execFileSync('umount', ['--lazy', data]);
      rmSync(dir, { recursive: true });
    });
    const server = await startServer({ dir });
    onTestFinished(() => server.stop());
    const readReadiness = async (): Promise<string> => {
      const response = await fetch(new URL('/readyz', server.url));
      return `${response.status} ${await response.text()}`;
    };
    expect(await readReadiness()).toBe('200 ready\n');
    const filler = join(data, 'filler');
    expect(() => writeFileSync(filler, Buffer.alloc(16 * 1_048_576))).toThrow('ENOSPC');
    expect(await readReadiness()).toBe('200 ready: the disk with the database is full, so changes fail\n');
    expect(await runServerCommand(['sign-in-link', '--data', data])).toMatchObject({
      code: 2,
      text: expect.stringContaining('the disk of the server’s database is full; free some space'),
    });
    rmSync(filler);
    expect(await readReadiness()).toBe('200 ready\n');
  },
);
