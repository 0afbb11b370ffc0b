// An enrolment secret is valid for one host and fifteen minutes, and cannot be guessed or intercepted.

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { queryDatabase } from '../../support/database.ts';
import { createAgentKey, enrolFakeAgent } from '../../support/fake-agent.ts';
import { type SecureApp, startSecureApp } from '../../support/secure-app.ts';

let folder: string;
let server: SecureApp;
let url: string;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-enrol-'));
  server = await startSecureApp(folder);
  url = `wss://127.0.0.1:${server.app.port}/agent`;
});

afterEach(async () => {
  await server.app.close();
  rmSync(folder, { recursive: true });
});

const count = async (): Promise<number> =>
  (await server.graphql('{ hosts { totalCount } }')).hosts.totalCount;
const enrol = (secret: string, engineId: string | null = null) =>
  enrolFakeAgent(url, createAgentKey(), secret, { engineId });

test('a secret is valid for one host', async () => {
  const secret = await server.createEnrolment();
  await enrol(secret);
  await expect(enrol(secret)).rejects.toThrow('NOT_FOUND');
  expect(await count()).toBe(1);
});

test('the key of an existing or revoked host cannot be enrolled again', async () => {
  const key = await enrolFakeAgent(url, createAgentKey(), await server.createEnrolment(), {
    engineId: 'engine-1',
  });
  const secret = await server.createEnrolment();
  await expect(enrolFakeAgent(url, key, secret, { engineId: null })).rejects.toThrow('KEY_KNOWN');
  await server.graphql(`mutation { revokeHost(input: { id: "${key.host}" }) { state } }`);
  await expect(enrolFakeAgent(url, key, secret, { engineId: 'engine-1' })).rejects.toThrow('KEY_KNOWN');
  // Its engine is free, with a new key.
  await enrolFakeAgent(url, createAgentKey(), secret, { engineId: 'engine-1' });
  expect(await count()).toBe(2);
});

test('a secret that is wrong in one letter, unknown or malformed is refused', async () => {
  const secret = await server.createEnrolment();
  const [id = '', text = '', pin = ''] = secret.split('.');
  const other = text.startsWith('A') ? `B${text.slice(1)}` : `A${text.slice(1)}`;
  await expect(enrol(`${id}.${other}.${pin}`)).rejects.toThrow('NOT_FOUND');
  await expect(enrol(`skep_enr_000000000000.${text}.${pin}`)).rejects.toThrow('NOT_FOUND');
  await expect(enrol(`nonsense.${text}.${pin}`)).rejects.toThrow('NOT_FOUND');
  expect(await count()).toBe(0);
  await enrol(secret);
});

test('a secret expires after fifteen minutes', async () => {
  const secret = await server.createEnrolment();
  const [ages] = await queryDatabase(folder, 'SELECT "expiresAt", "createdAt" FROM "Enrolment"');
  expect(Date.parse(ages?.expiresAt) - Date.parse(ages?.createdAt)).toBe(15 * 60_000);
  await queryDatabase(
    folder,
    'UPDATE "Enrolment" SET "expiresAt" = ?',
    new Date(Date.now() - 1).toISOString(),
  );
  await expect(enrol(secret)).rejects.toThrow('NOT_FOUND');
  expect(await count()).toBe(0);
});

test('of a hundred that try one secret at once, one is enrolled', async () => {
  const secret = await server.createEnrolment();
  const tries = await Promise.allSettled(
    Array.from({ length: 100 }, (_, number) => enrol(secret, `engine-${number}`)),
  );
  expect(tries.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  expect(await count()).toBe(1);
});

test('wrong secrets are rate limited by source, and recorded without their value', async () => {
  const [, text = '', pin = ''] = (await server.createEnrolment()).split('.');
  const wrong = `skep_enr_000000000000.${text}.${pin}`;
  const codes: string[] = [];
  for (let n = 0; n < 22; n += 1) await enrol(wrong).catch((error: Error) => void codes.push(error.message));
  expect(codes.slice(0, 20)).toEqual(Array.from({ length: 20 }, () => 'NOT_FOUND'));
  expect(codes.slice(20)).toEqual(['RATE_LIMITED', 'RATE_LIMITED']);
  const { auditLog } = await server.graphql(
    '{ auditLog(filter: { action: "enrolHost" }, first: 10) { edges { node { phase failure { code } input } } } }',
  );
  const records = auditLog.edges.map(({ node }: any) => node);
  expect(records).toContainEqual(
    expect.objectContaining({ phase: 'DENIED', failure: { code: 'NOT_FOUND' } }),
  );
  expect(JSON.stringify(records)).not.toContain(text);
});

test('the command of an enrolment does not contain the secret, and prompts for it', async () => {
  const { createEnrolment } = await server.graphql(
    'mutation { createEnrolment(input: {}) { secret command } }',
  );
  const { secret, command } = createEnrolment;
  expect(command).not.toContain(secret.split('.')[1]);
  // A secret that is none: the agent has read it where the command says, and ends.
  const [program = '', ...args] = command.split(' ');
  const { stderr, status } = spawnSync(program, args, { input: 'no-secret\n', encoding: 'utf8' });
  expect(stderr).toContain('not an enrolment secret');
  expect(status).toBe(2);
});

test('a secret for two hosts is valid for two, each once, and an agent that retries is the same host', async () => {
  const { createEnrolment } = await server.graphql(
    'mutation { createEnrolment(input: { hosts: 2, minutes: 60 }) { secret enrolment { createdAt expiresAt } } }',
  );
  const { secret, enrolment } = createEnrolment;
  expect(Date.parse(enrolment.expiresAt) - Date.parse(enrolment.createdAt)).toBe(3_600_000);
  const key = createAgentKey();
  const first = await enrolFakeAgent(url, key, secret);
  const left = async () => (await server.graphql('{ enrolments { hostsLeft usedAt } }')).enrolments[0];
  expect(await left()).toEqual({ hostsLeft: 1, usedAt: null });
  expect((await enrolFakeAgent(url, key, secret)).host).toBe(first.host);
  await enrol(secret);
  expect(await left()).toEqual({ hostsLeft: 0, usedAt: expect.any(String) });
  await expect(enrol(secret)).rejects.toThrow('NOT_FOUND');
  expect((await enrolFakeAgent(url, key, secret)).host).toBe(first.host);
  expect(await count()).toBe(2);
});
