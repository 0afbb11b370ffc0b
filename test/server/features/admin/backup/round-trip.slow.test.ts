// A backup of a busy server is restored in another directory. It is complete up to its head, and no command
// is sent twice.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findCommandsStartedTwice, listJournaledCommands } from '../../../../support/agent-journal.ts';
import { at } from '../../../../support/at.ts';
import { readAudit } from '../../../../support/audit-log.ts';
import { postgresLacks } from '../../../../support/database.ts';
import { listNodes } from '../../../../support/docker.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import {
  readOperation,
  startOperation,
  waitForAgents,
  waitForOperation,
} from '../../../../support/operations.ts';
import { runServerCommand } from '../../../../support/server-command.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

describe.skipIf(postgresLacks('the file that a backup copies'))(
  `skep-server backup and restore, on ${enginesLabel}`,
  () => {
    let system: System;
    let cluster: string;
    let worker: string;
    let file = '';
    let failpointFile: string;
    const env: NodeJS.ProcessEnv = {};

    beforeAll(async () => {
      failpointFile = join(mkdtempSync(join(tmpdir(), 'skep-')), 'failpoints');
      env.SKEP_FAILPOINTS = `file:${failpointFile}`;
      system = await startSystem({ processes: 'all', engines, hosts: 2, env });
      cluster = await system.formSwarm();
      const nodes = await listNodes(at(system.members, 0).host);
      worker = nodes.find(({ Spec }) => Spec.Role === 'worker')?.ID ?? '';
    });
    afterAll(async () => {
      await system?.stop();
      rmSync(dirname(failpointFile), { recursive: true });
    });

    const label = async (key: string): Promise<Record<string, any>> =>
      waitForOperation(
        system.graphql,
        (
          await startOperation(system.graphql, 'updateNodeLabels', {
            cluster,
            nodes: [worker],
            set: [{ key, value: 'yes' }],
          })
        ).id,
      );
    const labels = async (): Promise<Record<string, string>> =>
      (await listNodes(at(system.members, 0).host)).find(({ ID }) => ID === worker)?.Spec.Labels ?? {};
    const cursor = async (): Promise<string> => (await system.graphql('{ eventCursor }')).eventCursor;
    const generationOf = (text: string): string =>
      Buffer.from(text, 'base64url').toString().split(':')[0] ?? '';

    it('restores a server that was busy', async () => {
      await label('kept');
      const { sealAudit } = await system.graphql(
        'mutation($before: DateTime!) { sealAudit(input: { before: $before, reason: "test", waitSeconds: 60 }) { state } }',
        { before: system.now().toISOString() },
      );
      expect(sealAudit.state).toBe('SUCCEEDED');
      // This operation is open in the backup, however long the copy takes. The other changes send no command.
      writeFileSync(failpointFile, 'command.beforeRow=pause');
      const open = await startOperation(system.graphql, 'updateNodeLabels', {
        cluster,
        nodes: [worker],
        set: [{ key: 'once', value: 'yes' }],
      });
      let isDone = false;
      let changes = 0;
      const load = Promise.all(
        Array.from({ length: 4 }, async () => {
          while (!isDone) {
            await system.graphql('mutation { createEnrolment(input: {}) { secret } }');
            changes += 1;
          }
        }),
      );
      await until(() => changes > 20, 'changes are made');
      const folder = join(system.dir, 'backups');
      mkdirSync(folder);
      const result = await runServerCommand(['backup', '--to', folder, '--data', join(system.dir, 'data')]);
      const during = changes;
      await until(() => changes > during + 20, 'changes are made after it too');
      isDone = true;
      await load;
      rmSync(failpointFile);
      expect(result).toMatchObject({ code: 0 });
      [, file = ''] = /^(\S+\.tar\.gz) is saved and verified:$/m.exec(result.text) ?? [];
      const [, seq, hash] = /up to record (\d+), (\w{64})$/m.exec(result.text) ?? [];
      expect(result.text).toMatch(/files .*sealed\/audit-.*server-key\.pem, skep\.db/);

      expect(await waitForOperation(system.graphql, open.id)).toMatchObject({ state: 'SUCCEEDED' });
      expect(await label('lost')).toMatchObject({ state: 'SUCCEEDED' });
      const lostCursor = await cursor();
      const before = listJournaledCommands(system.members).length;
      await system.server.kill9();

      env.SKEP_DATA_DIR = join(system.dir, 'restored');
      const restored = await runServerCommand(['restore', '--from', file], { env });
      expect(restored).toMatchObject({ code: 0 });
      expect(restored.text).toContain(`up to record ${seq}, ${hash}`);
      await system.server.start();

      expect(generationOf(await cursor())).not.toBe(generationOf(lostCursor));
      const { verifyAudit } = await system.graphql('{ verifyAudit { ok fault { seq message } } }');
      expect(verifyAudit).toEqual({ ok: true, fault: null });
      const { auditLog } = await system.graphql(
        'query($filter: AuditFilter) { auditLog(filter: $filter) { edges { node { hash } } } }',
        { filter: { fromSeq: Number(seq), toSeq: Number(seq) + 1 } },
      );
      expect(auditLog.edges).toEqual([{ node: { hash } }]);
      const [began] = await readAudit(system.graphql, { action: 'restored' });
      expect(began?.seq).toBeGreaterThan(Number(seq));
      expect(began?.input.why).toContain('restored from the backup of');
      expect(await readOperation(system.graphql, open.id)).toMatchObject({
        state: 'UNRESOLVED',
        failure: { code: 'RESTORED' },
      });
      await waitForAgents(system.graphql);
      const lostTimeRecords = await until(async () => {
        const records = await readAudit(system.graphql, { action: 'commandsOfLostTime' });
        return records.length > 0 ? records : null;
      }, 'the agent has reported what was carried out');
      expect(JSON.stringify(lostTimeRecords)).toContain('"lost"');
      expect(await labels()).toMatchObject({ kept: 'yes', once: 'yes', lost: 'yes' });
      expect(listJournaledCommands(system.members)).toHaveLength(before);
      expect(findCommandsStartedTwice(system.members)).toEqual([]);
      expect(await label('new')).toMatchObject({ state: 'SUCCEEDED' });
    });

    it('restores the same backup over the later state, and agents follow', async () => {
      const second = generationOf(await cursor());
      await until(async () => {
        const { hosts } = await system.graphql(
          '{ hosts { edges { node { auditWitness { newest { generation } } } } } }',
        );
        return hosts.edges.every(({ node }: any) => node.auditWitness?.newest?.generation === second);
      }, 'every agent keeps a head of the second generation');
      await system.server.kill9();
      // What a killed server leaves in the folder is part of its backup.
      const killed = join(system.dir, 'killed.tar.gz');
      expect(await runServerCommand(['backup', '--to', killed], { env })).toMatchObject({ code: 0 });

      const again = await runServerCommand(['restore', '--from', file, '--force'], { env });
      expect(again).toMatchObject({ code: 0, text: expect.stringContaining('The previous files are in') });
      await system.server.start();
      expect(generationOf(await cursor())).not.toBe(second);
      await waitForAgents(system.graphql);
      expect(await label('third')).toMatchObject({ state: 'SUCCEEDED' });
      expect(await readAudit(system.graphql, { action: 'otherServer' })).toEqual([]);
      expect((await system.graphql('{ verifyAudit { ok } }')).verifyAudit).toEqual({ ok: true });

      // And what was made of the second generation is taken back, newer though it is.
      await system.server.stop();
      expect(await runServerCommand(['restore', '--from', killed, '--force'], { env })).toMatchObject({
        code: 0,
      });
      await system.server.start();
      await waitForAgents(system.graphql);
      expect(await label('fourth')).toMatchObject({ state: 'SUCCEEDED' });
      expect(findCommandsStartedTwice(system.members)).toEqual([]);
    });
  },
);
