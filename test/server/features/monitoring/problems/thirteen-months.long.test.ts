// Moves the clock through 13 months. Whatever expires was announced by mail first, and nothing else is sent.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createCertificate } from '../../../../support/certificate.ts';
import { createPerform } from '../../../../support/perform.ts';
import { securePost } from '../../../../support/secure-app.ts';
import { dayMs, startTimeTravelServer } from '../../../../support/time-travel.ts';
import { until } from '../../../../support/until.ts';
import { startMailServer } from '../notifications/receivers.ts';

const stepDays = 3;
const certificateDays = 380;
const keys = [
  { name: 'owner', days: 365, useEveryDays: stepDays },
  { name: 'monthly', days: 180, useEveryDays: 30 },
  { name: 'weekly', days: 90, useEveryDays: 6 },
  { name: 'unused', days: 120, useEveryDays: null },
];

it('announces everything that expires', async () => {
  const mail = await startMailServer('PLAIN');
  const server = await startTimeTravelServer();
  onTestFinished(async () => {
    await server.stop();
    mail.close();
  });
  const perform = createPerform(server.server.url, server.server.adminKey);
  await perform('createNotificationChannel', {
    name: 'ops',
    url: mail.url,
    from: 'a@example.com',
    to: ['b@example.com'],
  });
  const createKey = async (name: string, days: number): Promise<string> => {
    const expiresAt = new Date(server.now().getTime() + days * dayMs).toISOString();
    return (await perform('createApiKey', { name, role: 'VIEWER', expiresAt })).payload.key;
  };
  const secrets = new Map<string, string>();
  for (const { name, days } of keys) secrets.set(name, await createKey(name, days));
  await server.as(await createKey('one-day', 1))('{ problems { id } }');
  const pem = await createCertificate(0, certificateDays);
  const [tlsFile, backups] = [join(server.dir, 'tls.pem'), join(server.dir, 'backups')];
  writeFileSync(tlsFile, pem);
  Object.assign(server.env, {
    SKEP_TLS_CERT: tlsFile,
    SKEP_TLS_KEY: tlsFile,
    SKEP_BACKUP_DIR: backups,
    SKEP_BACKUP_HOURS: '720',
  });
  await server.restart();
  const request = (
    key: string,
    query = '{ problems { severity what subject { name } } }',
  ): Promise<Record<string, any>> => securePost(server.server.app().url, pem, key, query);
  const backupsQuery = '{ auditLog(filter: { action: "backup" }) { edges { cursor } } }';
  const countBackups = async (): Promise<number> =>
    (await request(server.server.adminKey, backupsQuery)).data.auditLog.edges.length;

  const firstListed = new Map<string, { day: number; severity: string }>();
  const refused = new Set<string>();
  for (let day = 0; day <= 396; day += stepDays) {
    await until(
      async () => (await countBackups()) === Math.floor(day / 30) + 1,
      `the backup of day ${day} is made`,
    );
    for (const { name, useEveryDays } of keys) {
      if (useEveryDays === null || day % useEveryDays !== 0) continue;
      const [error] = (await request(secrets.get(name) ?? '')).errors ?? [];
      if (!error) continue;
      expect(error.message).toMatch(new RegExp(`^the API key ${name} expired on \\d{4}-`));
      refused.add(name);
    }
    for (const { severity, what, subject } of (await request(server.server.adminKey)).data?.problems ?? []) {
      if (firstListed.has(subject.name)) continue;
      firstListed.set(subject.name, { day, severity });
      const word = /key \S+ expires|certificate expires/.exec(what)?.[0] ?? what;
      if (severity !== 'NOTE') await until(() => mail.received.some(({ text }) => text.includes(word)), what);
    }
    await server.advance(stepDays * dayMs);
  }

  expect([...refused].sort()).toEqual(['monthly', 'owner', 'weekly']);
  expect([...firstListed.keys()].sort()).toEqual(['monthly', 'owner', 'server', 'unused', 'weekly']);
  for (const { name, days } of [...keys, { name: 'server', days: certificateDays }]) {
    const { day = days, severity } = firstListed.get(name) ?? {};
    expect(days - day, name).toBeGreaterThanOrEqual(14 - stepDays);
    expect(days - day, name).toBeLessThanOrEqual(14);
    expect(severity, name).toBe(name === 'unused' ? 'NOTE' : 'WARNING');
  }
  expect(mail.received.filter(({ text }) => /unused|one-day|backup/.test(text))).toEqual([]);
  expect(readdirSync(backups)).toHaveLength(7);
  const wrongSecret = `${secrets.get('owner')?.slice(0, -43)}${'a'.repeat(43)}`;
  expect((await request(wrongSecret)).errors?.[0]?.message).toBe('the API key is missing or not valid');
});
