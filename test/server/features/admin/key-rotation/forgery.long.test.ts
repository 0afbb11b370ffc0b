// The old key cannot make a changed audit log look valid after a rotation.
import { createHash, sign } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createRequester } from '../../../../../lab/client.ts';
import { formatAuditHead } from '../../../../../protocol/head-text.ts';
import { hashRecord } from '../../../../../server/audit/chain.ts';
import { type AuditSeal, formatSealText } from '../../../../../server/audit/seal.ts';
import { at } from '../../../../support/at.ts';
import { type Query, withDatabase } from '../../../../support/database.ts';
import { type InProcessServer, startInProcessServer } from '../../../../support/in-process.ts';
import { verifyOffline } from '../../../../support/offline-verifier.ts';
import { createPerform } from '../../../../support/perform.ts';
import { rebuildHashChain, resignHeads } from '../../../../support/tamper.ts';
import { readKeyFile, rotateKey } from './support.ts';

let dir: string;
let server: InProcessServer;
let oldKey: string;
let publicKey: string;
let serverId: string;
let rotationSeq: number;
let seal: AuditSeal;

const signWithOldKey = (text: string): string => sign(null, Buffer.from(text), oldKey).toString('base64url');
const addRecords = () => createPerform(server.url, server.adminKey)('createEnrolment', {});

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
  server = await startInProcessServer({ dir, web: null });
  await addRecords();
  const before = new Date(Date.now() + 1_000).toISOString();
  await createPerform(server.url, server.adminKey)('sealAudit', { before });
  await server.stop();
  oldKey = readKeyFile(dir);
  ({ publicKey } = await rotateKey(dir));
  await withDatabase(dir, async (query) => {
    seal = at(await query<AuditSeal>('SELECT * FROM "AuditSeal"'), 0);
    rotationSeq = at(
      await query(`SELECT "seq" FROM "AuditRecord" WHERE "action" = 'serverKeyRotated'`),
      0,
    ).seq;
  });
  serverId = seal.server;
  await server.start();
  await addRecords();
  await server.stop();
});
afterEach(async () => {
  await server.stop();
  rmSync(dir, { recursive: true, force: true });
});

/** Returns the first fault that the server finds, after checking that the offline verifier finds one too. */
const findFaultAfter = async (change: (query: Query) => Promise<unknown>): Promise<string | undefined> => {
  await withDatabase(dir, change, { protect: false });
  await server.start();
  const graphql = createRequester(() => server.url, server.adminKey);
  const { verifyAudit } = await graphql('{ verifyAudit { ok fault { message } } }');
  const headers = { authorization: `Bearer ${server.adminKey}` };
  const exported = join(dir, 'export.ndjson');
  writeFileSync(exported, await (await fetch(new URL('/audit/export', server.url), { headers })).text());
  const offline = await verifyOffline([
    '--server-key',
    publicKey,
    join(dir, 'data/sealed', seal.file),
    exported,
  ]);
  expect(offline.code, offline.text).toBe(verifyAudit.ok ? 0 : 1);
  return verifyAudit.fault?.message;
};

it('accepts the unchanged log', async () => {
  expect(await findFaultAfter(async () => undefined)).toBeUndefined();
});

it('refuses a later record that the old key signed', async () => {
  const fault = await findFaultAfter(async (query) => {
    await query(`UPDATE "AuditRecord" SET "reason" = 'forged' WHERE "seq" > ?`, rotationSeq);
    await rebuildHashChain(query);
    await resignHeads(query, serverId, oldKey);
  });
  expect(fault).toBe('its signed head has an invalid signature');
});

it('refuses an earlier record that was changed, although its heads have the old key', async () => {
  const fault = await findFaultAfter(async (query) => {
    await query(`UPDATE "AuditRecord" SET "reason" = 'forged' WHERE "seq" = ?`, rotationSeq - 1);
    await query('DELETE FROM "AuditHead" WHERE "seq" >= ?', rotationSeq);
    await rebuildHashChain(query);
    await resignHeads(query, serverId, oldKey);
  });
  expect(fault).toContain('when its key was rotated');
});

it('refuses to extend the time of the old key', async () => {
  const fault = await findFaultAfter(async (query) => {
    const { value } = at(await query(`SELECT "value" FROM "Setting" WHERE "key" = 'retiredKeys'`), 0);
    const extended = JSON.stringify([{ ...JSON.parse(value)[0], seq: 1_000 }]);
    await query(`UPDATE "Setting" SET "value" = ? WHERE "key" = 'retiredKeys'`, extended);
    await resignHeads(query, serverId, oldKey);
  });
  expect(fault).toBe('its signed head has an invalid signature');
});

it('refuses a sealed file that was rewritten and sealed with the old key', async () => {
  const path = join(dir, 'data/sealed', seal.file);
  let previousHash = seal.firstPreviousHash;
  const lines = gunzipSync(readFileSync(path))
    .toString()
    .trim()
    .split('\n')
    .map((text) => {
      const { kind, ...fields } = JSON.parse(text);
      if (kind === 'record') {
        Object.assign(fields, { reason: 'forged', previousHash });
        previousHash = hashRecord(fields);
      }
      if (kind === 'record' || kind === 'head') fields.hash = previousHash;
      if (kind === 'head') fields.signature = signWithOldKey(formatAuditHead(fields));
      return JSON.stringify({ kind, ...fields });
    });
  const content = gzipSync(lines.join('\n'));
  writeFileSync(path, content);
  const digest = createHash('sha256').update(content).digest('hex');
  const signature = signWithOldKey(formatSealText({ ...seal, digest }));
  const fault = await findFaultAfter((query) =>
    query('UPDATE "AuditSeal" SET "digest" = ?, "signature" = ?', digest, signature),
  );
  expect(fault).toContain('does not lead to the later records');
});
