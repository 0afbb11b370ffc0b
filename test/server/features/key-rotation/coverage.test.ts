// Fails when something new depends on the server's key, until a rotation covers it.
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { keyedColumns } from '../../../../server/features/key-rotation/keyed-columns.ts';

const root = new URL('../../../../', import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8');
const advice =
  'add what it stores to server/features/key-rotation/keyed-columns.ts, and to rotation.long.test.ts';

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
    .filter((path) => path.endsWith('.ts') && !path.startsWith('features/key-rotation/'))
    .filter((path) => usesKey.test(read(`server/${path}`)));
  expect(files.sort(), advice).toEqual([
    'access/second-factors.ts',
    'app.ts',
    'features/git/follow/head-inputs.ts',
    'features/git/follow/store.ts',
    'features/git/repository/actions.ts',
    'features/git/repository/store.ts',
    'features/notifications/actions.ts',
    'features/open.ts',
    'features/webhooks/actions.ts',
    'features/webhooks/channel.ts',
    'features/webhooks/open.ts',
    'features/webhooks/webhook.ts',
    'hosts/agents/agent-session.ts',
    'swarm/clusters/stored-unlock-keys.ts',
    'swarm/last-known/rows.ts',
    'swarm/registries/saved.ts',
    'swarm/versions/files.ts',
    'swarm/versions/store.ts',
    'wiring/audit.ts',
  ]);
});
