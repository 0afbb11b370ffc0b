// The active server warns when the server that could take over has gone, also after a takeover.
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createRequester } from '../../../../../lab/client.ts';
import { startPostgres } from '../../../../../lab/postgres.ts';
import { type ServerProcess, startServer } from '../../../../../lab/processes.ts';
import { readAudit } from '../../../../support/audit-log.ts';
import { startTimeTravelServer } from '../../../../support/time-travel.ts';
import { until } from '../../../../support/until.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';

it('warns while no second server waits', async () => {
  const postgres = await startPostgres();
  const SKEP_DATABASE = `postgres://skep@127.0.0.1:${postgres.port}/postgres`;
  const first = await startTimeTravelServer((dir) => ({
    SKEP_DATABASE,
    SKEP_BACKUP_DIR: join(dir, 'backups'),
  }));
  let second: ServerProcess | undefined;
  onTestFinished(async () => {
    await second?.stop();
    await first.stop();
    await postgres.stop();
  });
  await until(
    async () => (await readAudit(first.graphql, { action: 'backup' })).length > 0,
    'PostgreSQL is backed up',
  );
  await first.clock.delay(180_000);
  await first.advance(3_600_000);
  expect(await listProblems(first)).toEqual([]);

  const dir = join(first.dir, 'second');
  mkdirSync(join(dir, 'data'), { recursive: true });
  cpSync(join(first.dir, 'data/server-key.pem'), join(dir, 'data/server-key.pem'));
  const env: NodeJS.ProcessEnv = { SKEP_DATABASE, SKEP_WEBHOOK_GRACE_SECONDS: '0', SKEP_CLOCK_SPEED: '10' };
  const takeover = startServer({ dir, env });
  const isRemembered = `SELECT 1 FROM "Setting" WHERE "key" = 'hasStandby'`;
  await until(
    () => postgres.query(isRemembered).then((rows) => rows.length > 0),
    'the second server was seen',
  );
  await first.server.stop();
  second = await takeover;
  const { url } = second;
  const active = { graphql: createRequester(() => url, first.server.adminKey) };
  expect(await waitForProblem(active, 'STANDBY_MISSING')).toMatchObject({ severity: 'WARNING' });

  const back = first.server.start();
  await waitForProblemToEnd(active, 'STANDBY_MISSING');
  await second.kill9();
  await back;
  await first.advance(3_600_000);
  await first.advance(3_600_000);
  await waitForProblem(first, 'STANDBY_MISSING');
  first.env.SKEP_EXPECT_STANDBY = 'no';
  await first.restart();
  await waitForProblemToEnd(first, 'STANDBY_MISSING');
});
