// `--grant` on keys and accounts: what it stores, how it is printed, and what it refuses.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';

let system: System;
let skep: CliRunner;
let cluster: string;

/** Runs a command that must succeed, as the owner or with another key. */
const run = async (line: string, key = system.server.adminKey): Promise<string> => {
  const { code, out, err } = await skep(line, { input: 'correct horse battery', env: { SKEP_KEY: key } });
  expect(code, `skep ${line}\n${err}`).toBe(0);
  return out.trim();
};
const readGrants = async (key: string) => JSON.parse(await run('whoami --format json', key)).grants;

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 1 });
  skep = createAdminCli(system);
  cluster = await system.formSwarm();
  await run(`cluster rename ${cluster} production`);
});
afterAll(() => system?.stop());

it('creates a key with several grants, and prints them as --grant takes them', async () => {
  const operator = 'operator:stack=shop-*,stack=blog,cluster=production,permission=secret:write';
  const key = await run(`key create team --grant Viewer --grant ${operator}`);
  expect(await readGrants(key)).toMatchObject([
    { role: 'VIEWER', permissions: [], clusters: null, stacks: null },
    { role: 'OPERATOR', permissions: ['secret:write'], clusters: [cluster], stacks: ['shop-*', 'blog'] },
  ]);
  expect(await run('key ls')).toContain(` viewer ${operator} `);
  expect(await run('whoami', key)).toMatch(/^Name:\tteam\nID:\t\S+\nGrant:\tviewer\nGrant:\toperator:stack=/);
  expect(await run('version', key)).toContain(`as team (viewer ${operator})`);
});

it('replaces the grants of a key, which stays the same', async () => {
  const key = await run('key create pipeline --role operator --for-stack shop');
  await run('key update pipeline --grant admin --dry-run');
  expect(await readGrants(key)).toMatchObject([{ role: 'OPERATOR', stacks: ['shop'] }]);
  expect(await run('key update pipeline --grant viewer:stack=blog')).toBe('pipeline');
  expect(await readGrants(key)).toMatchObject([{ role: 'VIEWER', stacks: ['blog'] }]);

  await run('key create pipeline');
  expect(await skep('key update pipeline --grant admin')).toMatchObject({
    code: 2,
    err: expect.stringContaining('Nothing was updated. Use the id: skep key update ID'),
  });
  await run(`key update ${JSON.parse(await run('whoami --format json', key)).id} --grant operator`);
  expect(await readGrants(key)).toMatchObject([{ role: 'OPERATOR', stacks: null }]);
});

it('creates and changes an account, and leaves its grants alone when it is disabled', async () => {
  await run('account create dana --grant viewer --grant operator:stack=shop-*');
  await run('account update dana --disable');
  expect(await run('account ls')).toMatch(/dana +viewer operator:stack=shop-\* .* Disabled/);
  expect(await skep('account update dana --role admin')).toMatchObject({
    err: expect.stringContaining('grant'),
  });
  await run('account update dana --grant operator:cluster=production --enable');
  expect(JSON.parse(await run('account ls --format json'))).toMatchObject([
    {
      role: 'OPERATOR',
      clusters: [cluster],
      disabledAt: null,
      grants: [{ role: 'OPERATOR', clusters: [cluster], stacks: null }],
    },
  ]);
});

it('expands permission=all to what the caller has in that place', async () => {
  const lead = await run('key create lead --grant admin --grant operator:stack=shop-*,permission=task:exec');
  const createWithAll = async (scope: string, key: string): Promise<string[]> =>
    (await readGrants(await run(`key create all --grant viewer:${scope},permission=all`, key)))[0]
      .effectivePermissions;
  expect(await createWithAll('stack=shop-1', lead)).toEqual(
    expect.arrayContaining(['task:exec', 'secret:write']),
  );
  for (const scope of ['stack=shop-1,stack=blog', 'cluster=production']) {
    const permissions = await createWithAll(scope, lead);
    expect(permissions).toContain('secret:write');
    expect(permissions).not.toContain('task:exec');
  }
  expect(await createWithAll('stack=shop', system.server.adminKey)).toContain('service:engine');
});

it.each([
  ['key create x --grant viewer --role admin', 'Use --grant or --role, not both'],
  ['key create x --grant viewer --for-stack shop', 'Use --grant or --for-stack, not both'],
  ['account create x --grant viewer --permission log:read', 'Use --grant or --permission, not both'],
  ['account update x --grant viewer --for-cluster production', 'Use --grant or --for-cluster, not both'],
  ['account update x --grant viewer --all-clusters', 'Use --grant or --all-clusters, not both'],
  ['key create x --grant boss', 'must start with one of the roles'],
  ['key create x --grant operator:stack=', 'has an empty stack'],
  ['key update x', "required option '--grant <grant>'"],
])('refuses skep %s', async (line, message) => {
  expect(await skep(line)).toMatchObject({ code: 2, out: '', err: expect.stringContaining(message) });
});
