// SKEP_OPERATION_RETENTION_DAYS deletes old operations, but not their audit records.
import { expect, it, onTestFinished } from 'vitest';
import { readAudit } from '../../support/audit-log.ts';
import { createPerform } from '../../support/perform.ts';
import { dayMs, startTimeTravelServer } from '../../support/time-travel.ts';
import { until } from '../../support/until.ts';

it('deletes operations only if a retention is set, and only old ones', async () => {
  const server = await startTimeTravelServer();
  onTestFinished(server.stop);
  const perform = createPerform(server.server.url, server.server.adminKey);
  const listIds = async (): Promise<string[]> =>
    (await server.graphql('{ operations { edges { node { id } } } }')).operations.edges.map(
      ({ node }: any) => node.id,
    );
  await perform('createEnrolment', {});
  await server.advance(2 * dayMs);
  const recent = await perform('createEnrolment', {});
  await server.advance(29 * dayMs);
  await server.restart();
  expect(await listIds()).toHaveLength(2);
  server.env.SKEP_OPERATION_RETENTION_DAYS = '30';
  await server.restart();
  await until(async () => (await listIds()).length < 2, 'the old operation is deleted');
  expect(await listIds()).toEqual([recent.id]);
  expect(await readAudit(server.graphql, { action: 'createEnrolment' })).toHaveLength(4);
  expect((await server.graphql('{ verifyAudit { ok } }')).verifyAudit.ok).toBe(true);
});
