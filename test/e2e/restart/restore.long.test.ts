// A restored backup is a new server generation: cursors from the lost period are refused, none of its
// commands are resent, and those that were executed are recorded.

import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openSqlite } from '../../../server/platform/database/open-sqlite.ts';
import { findCommandsStartedTwice, listJournaledCommands } from '../../support/agent-journal.ts';
import { at } from '../../support/at.ts';
import { readAudit } from '../../support/audit-log.ts';
import { postgresLacks } from '../../support/database.ts';
import { listNodes } from '../../support/docker.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { readOperation, startOperation, waitForAgents, waitForOperation } from '../../support/operations.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

describe.skipIf(postgresLacks('a file to copy and to put back'))(
  `a restored backup, on ${enginesLabel}`,
  () => {
    let system: System;
    let cluster: string;
    let worker: string;
    const env: NodeJS.ProcessEnv = {};

    beforeAll(async () => {
      system = await startSystem({ processes: 'all', engines, hosts: 2, env });
      cluster = await system.formSwarm();
      const nodes = await listNodes(at(system.members, 0).host);
      worker = nodes.find(({ Spec }) => Spec.Role === 'worker')?.ID ?? '';
    });
    afterAll(() => system?.stop());

    const data = (name: string): string => join(system.dir, 'data', name);
    /** As an operator does it: a copy of the database while the server runs; `beside`: of all that stands in the folder. */
    const backUp = async (): Promise<{ database: string; beside: string }> => {
      const folder = mkdtempSync(join(system.dir, 'backup-'));
      // First, for it must not know more than the copy of the database.
      copyFileSync(data('generation.json'), join(folder, 'generation.json'));
      const source = openSqlite(data('skep.db'), { readonly: true });
      source.prepare('VACUUM INTO ?').run(join(folder, 'skep.db'));
      source.close();
      return { database: join(folder, 'skep.db'), beside: join(folder, 'generation.json') };
    };
    const restore = (database: string, beside?: string): void => {
      for (const end of ['-wal', '-shm']) rmSync(data(`skep.db${end}`), { force: true });
      copyFileSync(database, data('skep.db'));
      if (beside !== undefined) copyFileSync(beside, data('generation.json'));
    };
    const generation = async (): Promise<string> => {
      const { eventCursor } = await system.graphql('{ eventCursor }');
      return Buffer.from(eventCursor, 'base64url').toString().split(':')[0] ?? '';
    };
    const label = async (key: string, value: string): Promise<Record<string, any>> =>
      waitForOperation(
        system.graphql,
        (
          await startOperation(system.graphql, 'updateNodeLabels', {
            cluster,
            nodes: [worker],
            set: [{ key, value }],
          })
        ).id,
      );
    const labels = async (): Promise<Record<string, string>> =>
      (await listNodes(at(system.members, 0).host)).find(({ ID }) => ID === worker)?.Spec.Labels ?? {};
    /** Until every agent keeps a head of the present generation. */
    const witnessed = async (): Promise<void> => {
      const now = await generation();
      await until(
        async () => {
          const { hosts } = await system.graphql(
            '{ hosts { edges { node { auditWitness { newest { generation seq } } } } } verifyAudit { head { seq } } }',
          );
          return hosts.edges.every(({ node }: any) => node.auditWitness?.newest?.generation === now);
        },
        'every agent keeps a head of this generation',
        30_000,
      );
    };
    const cursorIsRefused = async (after: string): Promise<void> => {
      const response = await fetch(system.server.url, {
        method: 'POST',
        headers: {
          accept: 'text/event-stream',
          'content-type': 'application/json',
          authorization: `Bearer ${system.server.adminKey}`,
        },
        body: JSON.stringify({
          query: 'subscription($after: String) { nodeChanged(after: $after) { cursor } }',
          variables: { after },
        }),
      });
      expect(await response.text()).toContain('CURSOR_TOO_OLD');
    };

    let backup: { database: string; beside: string };
    let first: string;
    let second: string;

    it('starts a new generation when the database is older than the data directory indicates', async () => {
      first = await generation();
      await label('kept', 'yes');
      // Open in the backup: its manager's agent does not answer while the copy is made.
      const [manager] = system.members;
      process.kill(manager?.agent.pid() ?? 0, 'SIGSTOP');
      const open = await startOperation(system.graphql, 'updateNodeLabels', {
        cluster,
        nodes: [worker],
        set: [{ key: 'once', value: 'yes' }],
      });
      expect(open.endedAt).toBeNull();
      backup = await backUp();
      process.kill(manager?.agent.pid() ?? 0, 'SIGCONT');

      // The time that will be lost.
      expect(await waitForOperation(system.graphql, open.id)).toMatchObject({ state: 'SUCCEEDED' });
      expect(await label('lost', 'yes')).toMatchObject({ state: 'SUCCEEDED' });
      expect(await label('once', 'undone')).toMatchObject({ state: 'SUCCEEDED' });
      const { eventCursor: lostCursor } = await system.graphql('{ eventCursor }');
      await witnessed();
      const before = listJournaledCommands(system.members).length;
      await system.server.kill9();
      restore(backup.database);
      await system.server.start();

      second = await generation();
      expect(second).not.toBe(first);
      await cursorIsRefused(lostCursor);
      expect(await readOperation(system.graphql, open.id)).toMatchObject({
        state: 'UNRESOLVED',
        failure: { code: 'RESTORED' },
        targets: [{ state: 'UNKNOWN' }],
      });
      await waitForAgents(system.graphql);
      expect(await readAudit(system.graphql, { action: 'restored' })).toMatchObject([
        { phase: 'OBSERVED', actor: { kind: 'SYSTEM' }, input: { previous: first, generation: second } },
      ]);
      expect(await readAudit(system.graphql, { operation: open.id })).toMatchObject([
        { phase: 'INTENT' },
        { phase: 'OUTCOME', outcome: 'UNRESOLVED' },
      ]);
      const lost = await until(async () => {
        const records = await readAudit(system.graphql, { action: 'commandsOfLostTime' });
        return records.length > 0 ? records : null;
      }, 'the agent has reported what was carried out');
      const commands = lost.flatMap(({ input }) => input.commands);
      expect(commands).toEqual(
        expect.arrayContaining([
          expect.objectContaining({
            kind: 'UpdateNode',
            outcome: 'DONE',
            args: expect.objectContaining({ setLabels: [{ key: 'lost', value: 'yes' }] }),
          }),
        ]),
      );
      // Commands that the backup contains are not reported as lost.
      expect(JSON.stringify(commands)).not.toContain('"kept"');
      expect(await labels()).toMatchObject({ kept: 'yes', lost: 'yes', once: 'undone' });
      expect(listJournaledCommands(system.members)).toHaveLength(before);
      expect(findCommandsStartedTwice(system.members)).toEqual([]);
      // And a command of the new generation is carried out: it is no replay.
      expect(await label('new', 'yes')).toMatchObject({ state: 'SUCCEEDED' });
      expect((await system.graphql('{ verifyAudit { ok } }')).verifyAudit).toEqual({ ok: true });
    });

    it('an ordinary start does not create a new generation', async () => {
      await system.server.stop();
      await system.server.start();
      expect(await generation()).toBe(second);
      await system.server.kill9();
      await system.server.start();
      expect(await generation()).toBe(second);
      expect(await readAudit(system.graphql, { action: 'restored' })).toHaveLength(1);
    });

    it('with an old copy of the whole directory, agents of the later generation refuse to go back without an override', async () => {
      await waitForAgents(system.graphql);
      await witnessed();
      const later = await backUp();
      await system.server.kill9();
      restore(backup.database, backup.beside);
      await system.server.start();
      expect(await generation()).toBe(first);
      const records = await until(async () => {
        const found = await readAudit(system.graphql, { action: 'otherServer' });
        return found.length > 0 ? found : null;
      }, 'the other server is on record');
      expect(records).toMatchObject([{ phase: 'OBSERVED', input: { generation: second } }]);
      const { hosts } = await system.graphql('{ hosts { edges { node { status } } } }');
      expect(hosts.edges.map(({ node }: any) => node.status)).not.toContain('CONNECTED');
      const problems = await until(async () => {
        const { problems: listed } = await system.graphql('{ problems { kind cause nextStep { text } } }');
        return listed.some(({ kind }: any) => kind === 'HOST_REJECTED') && listed;
      }, 'the rejected agents are listed');
      expect(problems).toContainEqual({
        kind: 'HOST_REJECTED',
        cause: 'this server is an old copy, or a second one runs',
        nextStep: { text: expect.stringContaining(`SKEP_TAKE_OVER=${second}`) },
      });
      // The real one comes back: nothing has happened.
      await system.server.kill9();
      restore(later.database, later.beside);
      await system.server.start();
      await waitForAgents(system.graphql);
      expect(await generation()).toBe(second);
      // Or the old copy is to go on for it.
      await system.server.kill9();
      restore(backup.database, backup.beside);
      env.SKEP_TAKE_OVER = second;
      await system.server.start();
      const third = await generation();
      expect([first, second]).not.toContain(third);
      await waitForAgents(system.graphql);
      expect(await label('third', 'yes')).toMatchObject({ state: 'SUCCEEDED' });
      // Said once, it says nothing more.
      await system.server.stop();
      await system.server.start();
      expect(await generation()).toBe(third);
    });

    it('is detected by the agents when the whole directory was copied back', async () => {
      await waitForAgents(system.graphql);
      await witnessed();
      const before = await generation();
      const whole = await backUp();
      expect(await label('fourth', 'yes')).toMatchObject({ state: 'SUCCEEDED' });
      const { verifyAudit } = await system.graphql('{ verifyAudit { head { seq } } }');
      await until(async () => {
        const { hosts } = await system.graphql(
          '{ hosts { edges { node { auditWitness { newest { seq } } } } } }',
        );
        return hosts.edges.some(({ node }: any) => node.auditWitness?.newest?.seq >= verifyAudit.head.seq);
      }, 'an agent keeps a head of the time that will be lost');
      await system.server.kill9();
      restore(whole.database, whole.beside);
      await system.server.start();
      await until(async () => (await generation()) !== before, 'the server has begun anew', 60_000);
      await waitForAgents(system.graphql);
      const [record] = (await readAudit(system.graphql, { action: 'restored' })).slice(-1);
      expect(record?.input.why).toContain('has seen record');
      expect(findCommandsStartedTwice(system.members)).toEqual([]);
      expect(await label('fifth', 'yes')).toMatchObject({ state: 'SUCCEEDED' });
    });

    it('a database without its generation file counts as moved or restored', async () => {
      const before = await generation();
      await system.server.stop();
      rmSync(data('generation.json'));
      await system.server.start();
      expect(await generation()).not.toBe(before);
      expect(existsSync(data('generation.json'))).toBe(true);
      expect(JSON.parse(readFileSync(data('generation.json'), 'utf8')).generation).toBe(await generation());
      await waitForAgents(system.graphql);
    });
  },
);
