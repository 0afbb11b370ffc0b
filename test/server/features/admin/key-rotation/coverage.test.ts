// Fails when something new depends on the server's key, until a rotation covers it.
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { keyedColumns } from '../../../../../server/features/admin/key-rotation/keyed-columns.ts';

const root = new URL('../../../../../', import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8');
const advice =
  'add what it stores to server/features/admin/key-rotation/keyed-columns.ts, and to rotation.long.test.ts';

it('rewrites every column that the schema describes as sealed, encrypted or keyed', () => {
  const models = [...read('prisma/schema.prisma').matchAll(/^model (\w+) \{\n(.*?)^\}/gms)];
  const described = models.flatMap(([, table, body = '']) =>
    body
      .split('\n')
      .filter((line) => /Sealed\b|\/\/.*\b(encrypted|keyed|sealed)\b/.test(line))
      .map((line) => `${table}.${line.trim().split(' ')[0]}`),
  );
  const covered = keyedColumns.flatMap(({ table, columns }) => columns.map((name) => `${table}.${name}`));
  expect(described).toContain('Webhook.secretsJson');
  expect(
    described.filter((column) => !covered.includes(column)),
    advice,
  ).toEqual([]);
});

it('knows every file that encrypts, hashes or signs with the key', () => {
  const usesKey = /[sS]eal\.(encrypt|digest)\(|\.derive\(|\bidentity\.sign\b/;
  const files = readdirSync(new URL('server', root), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts') && !path.startsWith('features/admin/key-rotation/'))
    .filter((path) => usesKey.test(read(`server/${path}`)));
  expect(files.sort(), advice).toEqual([
    'access/second-factors.ts',
    'app.ts',
    'features/deploy/git/follow/head-inputs.ts',
    'features/deploy/git/follow/store.ts',
    'features/deploy/git/repository/actions.ts',
    'features/deploy/git/repository/store.ts',
    'features/deploy/open.ts',
    'features/monitoring/notifications/actions.ts',
    'features/monitoring/webhooks/actions.ts',
    'features/monitoring/webhooks/channel.ts',
    'features/monitoring/webhooks/open.ts',
    'features/monitoring/webhooks/webhook.ts',
    'hosts/agents/agent-session.ts',
    'swarm/clusters/stored-unlock-keys.ts',
    'swarm/last-known/rows.ts',
    'swarm/registries/saved.ts',
    'swarm/versions/files.ts',
    'swarm/versions/store.ts',
    'wiring/audit.ts',
  ]);
});
