// Agents store signed heads of the audit log, so that even the owner of the server's disk and key cannot
// change it undetected.
import { createPublicKey, verify } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Query, withDatabase } from '../../support/database.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { rebuildHashChain, resignHeads } from '../../support/tamper.ts';
import { readAuditRecords } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';

const headFields = 'server generation seq hash at signature';
const verification = `{ verifyAudit { ok checked signedHeads fault { seq message }
  witnesses { hostName held branched newest { seq } contradiction { seq } } } }`;

describe(`agents as witnesses (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cutAt = 0;

  beforeAll(async () => {
    system = await startSystem({ processes: 'all', engines, hosts: 2 });
    perform = createPerform(system.server.url, system.server.adminKey);
  });
  afterAll(() => system?.stop());

  const rename = (name: string) => perform('renameHost', { id: system.members[0]?.hostId, name });
  const verifyAudit = async () => (await system.graphql(verification)).verifyAudit;
  const witnesses = async () =>
    (
      await system.graphql(
        `{ hosts { edges { node { id auditWitness { newest { ${headFields} } contradiction { held { seq } hash } } } } } }`,
      )
    ).hosts.edges.map(({ node }: any) => node.auditWitness);
  const readHeads = (index: number): Record<string, any>[] =>
    readFileSync(join(system.members[index]?.agent.stateDir ?? '', 'heads.jsonl'), 'utf8')
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line));
  /** Waits until both agents keep a head at or after this record. */
  const waitForHeads = (seq: number) =>
    until(
      async () => (await witnesses()).every(({ newest }: any) => newest?.seq >= seq),
      `both agents keep record ${seq}`,
    );
  const edit = async (work: (query: Query) => Promise<void>) => {
    await system.server.stop();
    await withDatabase(system.dir, work, { protect: false });
    await system.server.start();
    await until(
      async () => (await verifyAudit()).witnesses.length === 2,
      'both agents are back and answer for what they keep',
    );
  };
  const serverKey = () => readFileSync(join(system.dir, 'data', 'server-key.pem'));

  it('an outcome’s head is signed, and every agent stores it', async () => {
    const { id } = await rename('first');
    const [, outcome] = await readAuditRecords(system.graphql, { operation: id });
    await waitForHeads(outcome?.seq);
    const { auditHead } = await system.graphql(`{ auditHead { ${headFields} } }`);
    const text = ['skep-audit-head-v1', auditHead.server, auditHead.generation, auditHead.seq];
    expect(
      verify(
        null,
        Buffer.from([...text, auditHead.hash, auditHead.at].join('\n')),
        createPublicKey(serverKey()),
        Buffer.from(auditHead.signature, 'base64url'),
      ),
    ).toBe(true);
    const byBoth = [readHeads(0), readHeads(1)].map((heads) => heads.find(({ seq }) => seq === outcome?.seq));
    expect(byBoth).toMatchObject([{ hash: outcome?.hash }, { hash: outcome?.hash }]);
    expect(await verifyAudit()).toMatchObject({
      ok: true,
      fault: null,
      witnesses: [{ contradiction: null }, { contradiction: null }],
    });
  });

  it('restarts of server and agents contradict nothing', async () => {
    await system.server.kill9();
    await system.server.start();
    await system.members[0]?.agent.kill9();
    await system.members[0]?.agent.start();
    const { id } = await rename('second');
    const [, outcome] = await readAuditRecords(system.graphql, { operation: id });
    await waitForHeads(outcome?.seq);
    expect(await verifyAudit()).toMatchObject({ ok: true, witnesses: [{ branched: 0 }, { branched: 0 }] });
    expect((await witnesses()).map(({ contradiction }: any) => contradiction)).toEqual([null, null]);
  });

  it('their heads reveal a tail that was truncated together with its heads', async () => {
    const before = await verifyAudit();
    const { seq, hash } = (await readAuditRecords(system.graphql)).at(-1) ?? {};
    await waitForHeads(seq);
    cutAt = seq - 1;
    let rows: any[] = [];
    await edit(async (query) => {
      rows = await query('SELECT * FROM "AuditRecord" WHERE "seq" >= ? ORDER BY "seq"', seq - 1);
      for (const table of ['AuditRecord', 'AuditHead'])
        await query(`DELETE FROM "${table}" WHERE "seq" >= ?`, seq - 1);
    });
    expect(before.ok).toBe(true);
    expect(rows.at(-1)?.hash).toBe(hash);
    const after = await verifyAudit();
    expect(after).toMatchObject({
      ok: false,
      fault: { message: expect.stringContaining('the head saved by the agent') },
    });
    const found = await readAuditRecords(system.graphql, { action: 'auditContradicted' });
    expect(found.length).toBeGreaterThan(0);
    expect(found[0]).toMatchObject({ phase: 'OBSERVED', actor: { kind: 'AGENT' } });
  });

  it('their heads reveal a log that was rebuilt and signed again with the server’s key', async () => {
    const { seq } = (await readAuditRecords(system.graphql, { action: 'renameHost' }))[0] ?? {};
    const { server } = (await system.graphql('{ auditHead { server } }')).auditHead;
    await edit(async (query) => {
      await query('UPDATE "AuditRecord" SET "actorName" = ? WHERE "seq" = ?', 'somebody else', seq);
      await rebuildHashChain(query);
      await resignHeads(query, server, serverKey());
    });
    const { ok, fault, witnesses: reportedWitnesses } = await verifyAudit();
    expect({ ok, message: fault.message }).toEqual({
      ok: false,
      message: expect.stringContaining('the head saved by the agent of'),
    });
    // Older than what was cut off before: found by what was rewritten.
    for (const { contradiction } of reportedWitnesses) {
      expect(contradiction.seq).toBeGreaterThanOrEqual(seq);
      expect(contradiction.seq).toBeLessThan(cutAt);
    }
    await until(
      async () => (await witnesses()).every(({ contradiction }: any) => contradiction !== null),
      'both hosts show it',
    );
  });
});
