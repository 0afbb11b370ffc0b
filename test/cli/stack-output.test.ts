// The plan of a deployment as `skep stack deploy --dry-run` prints it.
import { expect, it } from 'vitest';
import { formatStackPlan } from '../../cli/output/format-stack-plan.ts';

const secret = (name: string, file: string) => ({ File: { Name: file, Mode: 292 }, SecretName: name });

it('names only the secrets that differ', () => {
  const same = secret('shop_key', 'key');
  const changes = [
    { path: 'Secrets', old: [same, secret('shop_pw', 'pw')], new: [same, secret('shop_pw-v2', 'pw')] },
    { path: 'Configs', old: null, new: [{ ConfigName: 'shop_site' }] },
    { path: 'Args', old: ['a', 'b'], new: ['b', 'a'] },
  ];
  const page = formatStackPlan({
    steps: [
      {
        action: 'UPDATE',
        kind: 'SERVICE',
        id: 'web',
        name: 'shop_web',
        file: 's.yml',
        line: 2,
        writes: true,
        reason: null,
        note: null,
        image: null,
        overwrites: [],
        restarts: 3,
        stops: 2,
        problems: [],
        waits: null,
        changes,
      },
    ],
  });
  expect(page).toContain(
    'Secrets: shop_pw (target=pw) → shop_pw-v2 (target=pw); Configs: added shop_site; Command: a b → b a; 1 task to restart; 2 tasks to end',
  );
});

it('prints one warning for the services that wait for the same reason', () => {
  const step = { action: 'CREATE', kind: 'SERVICE', file: null, overwrites: [], problems: [], changes: [] };
  const waits = { a: 'all nodes lack ssd', b: null, c: 'all nodes lack ssd', d: 'no memory' };
  const page = formatStackPlan({
    steps: Object.entries(waits).map(([name, reason]) => ({ ...step, name, waits: reason })),
  });
  expect(page.match(/^Warning.*/gm)).toEqual([
    'Warning: for each of 2 services, all nodes lack ssd. Services: a, c',
    'Warning: d: no memory',
  ]);
});
