// A damaged page of SQLite raises a problem that advises a restore.
import { closeSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { queryDatabase } from '../../../../support/database.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';
import { createInstallation, createUsedInstallation, type Installation } from './support.ts';

const pageSize = 4_096;

/** Overwrites a leaf page of a table with zeros. @param position from 0 for the first page to 1 for the last. */
const damageTable = async ({ dir, data }: Installation, table: string, position: number): Promise<void> => {
  const pages = await queryDatabase<{ pageno: number }>(
    dir,
    `SELECT pageno FROM dbstat WHERE name = ? AND pagetype = 'leaf' ORDER BY path`,
    table,
  );
  const page = pages[Math.round(position * (pages.length - 1))]?.pageno ?? 0;
  const fd = openSync(join(data, 'skep.db'), 'r+');
  writeSync(fd, Buffer.alloc(pageSize), 0, pageSize, (page - 1) * pageSize);
  closeSync(fd);
};

it('names the damage that a read finds, until a backup is restored', async () => {
  const server = createInstallation();
  await server.start();
  for (let count = 0; count < 30; count += 1)
    await server.graphql('mutation { createEnrolment(input: {}) { secret } }');
  await server.stop();
  await server.backUp();
  await damageTable(server, 'AuditRecord', 0.5);
  await server.start();

  await expect(server.graphql('{ verifyAudit { ok } }')).rejects.toThrow(
    'database is damaged (SQLITE_CORRUPT)',
  );
  expect(await waitForProblem(server, 'DATABASE_DAMAGED')).toMatchObject({
    severity: 'ERROR',
    nextStep: { text: expect.stringContaining('restore a backup') },
  });
  const readiness = await fetch(new URL('/readyz', server.getUrl()));
  expect([readiness.status, await readiness.text()]).toEqual([200, expect.stringContaining('damaged')]);

  await server.stop();
  expect(await server.run('restore', '--from', server.backup, '--force')).toMatchObject({ code: 0 });
  await server.start();
  await waitForProblemToEnd(server, 'DATABASE_DAMAGED');
  expect(await server.graphql('{ verifyAudit { ok } }')).toEqual({ verifyAudit: { ok: true } });
});

it('names the damage that a write finds', async () => {
  const server = await createUsedInstallation();
  await damageTable(server, 'Operation', 0);
  await server.start();
  expect(await listProblems(server)).not.toContainEqual(
    expect.objectContaining({ kind: 'DATABASE_DAMAGED' }),
  );
  const { body } = await server.post('mutation { createEnrolment(input: {}) { secret } }');
  expect(body.errors?.[0]?.extensions).toMatchObject({ hint: expect.stringContaining('restore a backup') });
  await waitForProblem(server, 'DATABASE_DAMAGED');
});

it('names the damage that ends a start', async () => {
  const server = await createUsedInstallation();
  await damageTable(server, 'ApiKey', 0);
  expect(await server.run('start')).toMatchObject({
    code: 2,
    text: expect.stringContaining('database is damaged (SQLITE_CORRUPT). Restore a backup'),
  });
});
