// A server with a long audit log responds while it verifies the log, and an export stays complete while
// retention deletes records.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import { startServer } from '../../../lab/processes.ts';
import { verifyOffline } from '../../support/offline-verifier.ts';
import { until } from '../../support/until.ts';
import { writeAuditLog } from './write-audit-log.ts';

const records = 10_000;

it('serves other requests while it verifies the audit log', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  mkdirSync(join(dir, 'data'));
  await writeAuditLog(join(dir, 'data'), records);
  const server = await startServer({ dir });
  try {
    let verified = false;
    const verifying = createRequester(
      () => server.url,
      server.adminKey,
    )('{ verifyAudit { ok checked fault { message } } }').finally(() => {
      verified = true;
    });
    let responseCount = 0;
    while (!verified) {
      expect((await fetch(server.url.replace('/graphql', '/healthz'))).status).toBe(200);
      responseCount += 1;
    }
    const { verifyAudit } = await verifying;
    expect(verifyAudit).toMatchObject({ ok: true, fault: null });
    expect(verifyAudit.checked).toBeGreaterThan(records);
    // One for each page of the history, or nearly so.
    expect(responseCount).toBeGreaterThan(20);
  } finally {
    await server.stop();
    rmSync(dir, { recursive: true, force: true });
  }
});

it('an export that is read slowly has all records, though they are sealed and deleted meanwhile', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  mkdirSync(join(dir, 'data'));
  // More than sockets hold back for a reader that takes its time.
  await writeAuditLog(join(dir, 'data'), 2 * records);
  const server = await startServer({ dir });
  const graphql = createRequester(() => server.url, server.adminKey);
  const oldest = async (): Promise<number> => {
    const { auditLog } = await graphql('{ auditLog(first: 1) { edges { node { seq } } } }');
    return auditLog.edges[0].node.seq;
  };
  try {
    const response = await fetch(server.url.replace('/graphql', '/audit/export'), {
      headers: { authorization: `Bearer ${server.adminKey}` },
    });
    const sealed = await graphql(
      'mutation($before: DateTime!) { sealAudit(input: { before: $before, waitSeconds: 60 }) { state } }',
      { before: new Date().toISOString() },
    );
    expect(sealed.sealAudit).toEqual({ state: 'SUCCEEDED' });
    const file = join(dir, 'export.ndjson');
    writeFileSync(file, await response.text());
    const { code, findings } = await verifyOffline([file]);
    expect({ code, faults: findings.faults, from: findings.from }).toEqual({ code: 0, faults: [], from: 1 });
    await until(async () => (await oldest()) > 2 * records, 'what was sealed is deleted');
  } finally {
    await server.stop();
    rmSync(dir, { recursive: true, force: true });
  }
});
