// Retention moves older audit records into sealed files, and verification spans them.
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { postgresLacks, type Query, withDatabase } from '../../support/database.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { verifyOffline } from '../../support/offline-verifier.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { readAuditRecords } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';

describe(`sealed segments (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  // Read at each start of the server.
  const env: NodeJS.ProcessEnv = {};

  beforeAll(async () => {
    system = await startSystem({ processes: 'server', engines, hosts: 1, env });
    perform = createPerform(system.server.url, system.server.adminKey);
  });
  afterAll(() => system?.stop());

  const rename = (name: string) => perform('renameHost', { id: system.members[0]?.hostId, name });
  const folder = () => join(system.dir, 'data', 'sealed');
  const files = (): string[] =>
    existsSync(folder())
      ? readdirSync(folder())
          .filter((name) => name.startsWith('audit-') && name.endsWith('.gz'))
          .sort()
          .map((name) => join(folder(), name))
      : [];
  const key = () => join(system.dir, 'data', 'server-key.pem');
  const exportWhole = async (): Promise<string> => {
    const url = system.server.url.replace('/graphql', '/audit/export');
    const response = await fetch(url, { headers: { authorization: `Bearer ${system.server.adminKey}` } });
    const file = join(system.dir, 'rest.ndjson');
    writeFileSync(file, await response.text());
    return file;
  };
  const verifyAudit = async () =>
    (
      await system.graphql(
        '{ verifyAudit { ok checked fault { seq message } witnesses { contradiction { seq } } } }',
      )
    ).verifyAudit;
  const verifyAll = async () => {
    const { code, findings } = await verifyOffline(['--server-key', key(), ...files(), await exportWhole()]);
    return { code, from: findings.from, faults: findings.faults };
  };

  it('seals nothing that is newer than the cutoff', async () => {
    const done = await perform('sealAudit', { before: '2000-01-01T00:00:00Z' });
    expect(done).toMatchObject({ state: 'REFUSED', failure: { code: 'NOT_FOUND' } });
    expect(files()).toEqual([]);
  });

  it('moves older records into a file that verifies, both with the remaining log and alone', async () => {
    await rename('one');
    const before = await readAuditRecords(system.graphql);
    const done = await perform('sealAudit', {
      before: new Date(system.now().getTime() + 1_000).toISOString(),
    });
    expect(done).toMatchObject({ state: 'SUCCEEDED' });
    const after = await readAuditRecords(system.graphql);
    // The newest record of then stays.
    expect(after[0]?.seq).toBe(before.at(-1)?.seq);
    expect(after.map(({ action }) => action)).toContain('auditSealed');
    expect(files()).toHaveLength(1);
    expect(await verifyAudit()).toMatchObject({ ok: true, fault: null });
    const [file = ''] = files();
    const alone = await verifyOffline(['--server-key', key(), file]);
    expect({ code: alone.code, ...alone.findings }).toMatchObject({
      code: 0,
      from: 1,
      to: before.at(-1)?.seq - 1,
    });
    expect(await verifyAll()).toEqual({ code: 0, from: 1, faults: [] });
    const rest = await verifyOffline(['--server-key', key(), await exportWhole()]);
    expect(rest.code).toBe(0);
    expect(rest.findings.notes).toEqual([
      expect.stringContaining('are in sealed files that you did not provide'),
    ]);
    if (!postgresLacks('a file to verify'))
      expect((await verifyOffline([join(system.dir, 'data', 'skep.db')])).code).toBe(0);
  });

  it('detects a modified sealed file', async () => {
    const [file = ''] = files();
    const whole = readFileSync(file);
    writeFileSync(file, gzipSync(gunzipSync(whole).toString().replace('createEnrolment', 'somethingElse')));
    expect(await verifyAll()).toMatchObject({ code: 1 });
    expect((await verifyAudit()).fault.message).toContain('was changed');
    rmSync(file);
    expect((await verifyAudit()).fault.message).toContain('is missing');
    writeFileSync(file, whole);
    expect(await verifyAll()).toMatchObject({ code: 0 });
    expect(await verifyAudit()).toMatchObject({ ok: true, fault: null });
  });

  it.each(['seal.fileWritten', 'seal.sealed', 'seal.someDeleted'])(
    'killed at %s: all records are there, or their sealed file is, and the operation ends',
    async (failpoint) => {
      await rename(`before ${failpoint}`);
      await system.server.stop();
      env.SKEP_FAILPOINTS = `${failpoint}=kill`;
      await system.server.start();
      delete env.SKEP_FAILPOINTS;
      const seq = (await readAuditRecords(system.graphql)).at(-1)?.seq;
      const lost = perform('sealAudit', {
        before: new Date(system.now().getTime() + 1_000).toISOString(),
      });
      await expect(lost).rejects.toThrow();
      await system.server.whenEnded();
      await system.server.start();
      const [intent] = await readAuditRecords(system.graphql, {
        action: 'sealAudit',
        phase: ['INTENT'],
      }).then((all) => all.slice(-1));
      await until(async () => {
        const { operation } = await system.graphql('query($id: ID!) { operation(id: $id) { state } }', {
          id: intent?.operationId,
        });
        return operation.state === 'SUCCEEDED';
      }, 'the operation goes on and ends');
      expect((await readAuditRecords(system.graphql))[0]?.seq).toBe(seq);
      expect(await verifyAudit()).toMatchObject({ ok: true });
      expect(await verifyAll()).toEqual({ code: 0, from: 1, faults: [] });
    },
  );

  it('what was written before the last seal is sealed next, though the record of that seal comes later', async () => {
    const moments: string[] = [];
    for (const name of ['first', 'second', 'third']) {
      await rename(name);
      moments.push(system.now().toISOString());
    }
    const sealed = files().length;
    for (const before of moments)
      expect(await perform('sealAudit', { before })).toMatchObject({ failure: null });
    expect(files()).toHaveLength(sealed + moments.length);
    expect(await verifyAudit()).toMatchObject({ ok: true, fault: null });
    expect(await verifyAll()).toEqual({ code: 0, from: 1, faults: [] });
    expect((await verifyOffline(['--server-key', key(), ...files()])).findings.faults).toEqual([]);
  });

  it('verifies while a part is sealed and deleted', async () => {
    for (let round = 0; round < 3; round += 1) {
      for (let at = 0; at < 10; at += 1) await rename(`round ${round} ${at}`);
      let sealed = false;
      const sealing = perform('sealAudit', {
        before: new Date(system.now().getTime() + 1_000).toISOString(),
      }).finally(() => {
        sealed = true;
      });
      while (!sealed) expect(await verifyAudit()).toMatchObject({ ok: true, fault: null });
      expect(await sealing).toMatchObject({ state: 'SUCCEEDED' });
    }
  });

  it('detects a forged seal that hides deleted records', async () => {
    await rename('to be hidden');
    await system.server.stop();
    const hide = async (query: Query): Promise<void> => {
      const [newest] = await query<{ seq: number }>('SELECT max("seq") AS "seq" FROM "AuditRecord"');
      const hidden = newest?.seq ?? 0;
      await query(
        `INSERT INTO "AuditSeal"
         SELECT s."server", s."generation", s."toSeq" + 1, r."seq", s."lastHash", r."hash", r."seq" - s."toSeq", s."file", s."digest", s."at", s."signature"
         FROM "AuditSeal" s, "AuditRecord" r WHERE r."seq" = ? ORDER BY s."toSeq" DESC LIMIT 1`,
        hidden - 1,
      );
      for (const table of ['AuditTarget', 'AuditHead', 'AuditRecord'])
        await query(`DELETE FROM "${table}" WHERE "seq" < ?`, hidden);
    };
    await withDatabase(system.dir, hide, { protect: false });
    await system.server.start();
    const found = await verifyAudit();
    expect(found.ok).toBe(false);
    expect(found.fault.message).toContain('its seal has an invalid signature');
  });
});
