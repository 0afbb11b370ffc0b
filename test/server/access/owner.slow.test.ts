// The role owner: who has it, that only owners manage owners, and that the commands of hints work.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseGroupRules } from '../../../server/access/oidc-groups.ts';
import { permissions } from '../../../shared/permissions.ts';
import { getOrigin, signIn } from '../../support/console-session.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type CliRunner, createAdminCli } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { send } from '../api/raw.ts';

const allPermissions = Object.keys(permissions);
const password = 'correct horse battery';
const viewerQuery = '{ viewer { role isOwner permissions clusters stacks } }';
const ownerViewer = {
  role: 'ADMIN',
  isOwner: true,
  permissions: allPermissions,
  clusters: null,
  stacks: null,
};

const dir = mkdtempSync(join(tmpdir(), 'skep-'));
const failpointFile = join(dir, 'failpoints');
let system: System;
let owner: Perform;
let skep: CliRunner;
let cluster: string;

const queryAs = async (name: string, query: string) => {
  const headers = {
    cookie: await signIn(system.server, { name, password }),
    origin: getOrigin(system.server),
  };
  return send(system.server, { key: null, body: JSON.stringify({ query }), headers });
};
const run = async (line: string): Promise<string> => {
  const { code, out, err } = await skep(line, { input: password });
  expect(code, `skep ${line}\n${err}`).toBe(0);
  return out.trim();
};

beforeAll(async () => {
  writeFileSync(failpointFile, '');
  system = await startSystem({
    engines: { kind: 'simulated', version: '29.0', speed: 10 },
    hosts: 1,
    processes: 'server',
    syncClocks: false,
    env: { SKEP_FAILPOINTS: `file:${failpointFile}` },
  });
  owner = createPerform(system.server.url, system.server.adminKey);
  skep = createAdminCli(system);
  cluster = await system.formSwarm();
});
afterAll(async () => {
  await system?.stop();
  rmSync(dir, { recursive: true, force: true });
});

describe('an owner', () => {
  it('is the first key, and creates other owners with skep', async () => {
    expect((await system.graphql(viewerQuery)).viewer).toEqual(ownerViewer);
    const key = await run('key create second --role owner');
    expect((await system.as(key)(viewerQuery)).viewer).toEqual(ownerViewer);
    await run('account create olga --role Owner');
    expect((await queryAs('olga', viewerQuery)).data?.viewer).toEqual(ownerViewer);
    expect(await run('key ls')).toMatch(/ second +owner /);
    expect(await run('account ls')).toMatch(/olga +owner /);
    await run('key revoke second');
  });

  it('must use the id to revoke one of two keys with the same name', async () => {
    await run('key create twin');
    await run('key create twin');
    const ids = (await run('key ls')).match(/^\S+(?= +twin )/gm) ?? [];
    expect(await skep('key revoke twin')).toMatchObject({
      code: 2,
      err: expect.stringMatching(`several keys: ${ids[0]} .*, ${ids[1]} `),
    });
    await run(`key revoke ${ids[0]}`);
    await run('key revoke twin');
  });

  it('cannot be limited to clusters or stacks', async () => {
    for (const limit of [{ clusters: [cluster] }, { stacks: ['shop'] }])
      await expect(owner('createApiKey', { name: 'x', role: 'OWNER', ...limit })).rejects.toThrow(
        'cannot be limited',
      );
    const parseGroup = (clusters: string) =>
      parseGroupRules(`[{group: a, role: OWNER, clusters: ["${clusters}"]}]`);
    expect(parseGroup('*')).toMatchObject([{ grants: [{ role: 'owner', clusters: null }] }]);
    expect(() => parseGroup('prod')).toThrow('cannot be limited');
  });

  it('keeps no permissions after a demotion', async () => {
    await owner('createAccount', { name: 'pat', password, role: 'VIEWER', clusters: [cluster] });
    await owner('updateAccount', { account: 'pat', role: 'OWNER', permissions: allPermissions });
    expect((await queryAs('pat', viewerQuery)).data?.viewer).toEqual(ownerViewer);
    await owner('updateAccount', { account: 'pat', role: 'ADMIN' });
    expect((await queryAs('pat', viewerQuery)).data?.viewer).toMatchObject({
      isOwner: false,
      permissions: expect.not.arrayContaining(['task:exec']),
    });
  });
});

describe('an admin with all permissions', () => {
  const refused = {
    state: 'REFUSED',
    failure: { code: 'FORBIDDEN', hint: expect.stringContaining('ask an owner') },
  };
  let admin: Perform;

  beforeAll(async () => {
    const { payload } = await owner('createApiKey', {
      name: 'admin',
      role: 'ADMIN',
      permissions: allPermissions,
    });
    admin = createPerform(system.server.url, payload.key);
    await owner('createAccount', { name: 'root', password, role: 'OWNER' });
    await admin('createAccount', { name: 'ada', password, role: 'ADMIN' });
  });

  it.each([
    ['createApiKey', { name: 'x', role: 'OWNER' }],
    ['createAccount', { name: 'x', password, role: 'OWNER' }],
    ['updateAccount', { account: 'ada', role: 'OWNER' }],
    ['updateAccount', { account: 'root', role: 'VIEWER' }],
    ['updateAccount', { account: 'ROOT', disabled: true }],
    ['updateAccount', { account: 'root', disabled: false }],
    ['setPassword', { account: 'root', password: 'chosen by the admin' }],
    ['deleteAccount', { account: 'root' }],
  ])('is refused %s with %j', async (mutation, input) => {
    expect(await admin(mutation, input)).toMatchObject(refused);
  });

  it('revokes no key or session of an owner', async () => {
    await signIn(system.server, { name: 'root', password });
    const { viewer, sessions } = await system.graphql('{ viewer { actorId } sessions { id role isOwner } }');
    const { id, ...session } = sessions.at(-1);
    expect(session).toEqual({ role: 'ADMIN', isOwner: true });
    expect(await admin('revokeApiKey', { id: viewer.actorId })).toMatchObject(refused);
    expect(await admin('revokeSession', { id })).toMatchObject(refused);
    expect(await owner('revokeSession', { id })).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('sets no password of an account that became an owner while the request was queued', async () => {
    const waitUntilOpen = (count: number) =>
      until(async () => {
        const { operations } = await system.graphql(
          '{ operations(filter: { state: [QUEUED, RUNNING] }) { edges { cursor } } }',
        );
        return operations.edges.length === count;
      }, `${count} operations are open`);
    writeFileSync(failpointFile, 'operation.judged=pause');
    const promotion = owner('updateAccount', { account: 'ada', role: 'OWNER' });
    await waitUntilOpen(1);
    const reset = admin('setPassword', { account: 'ada', password });
    await waitUntilOpen(2);
    writeFileSync(failpointFile, '');
    expect(await promotion).toMatchObject({ state: 'SUCCEEDED' });
    expect(await reset).toMatchObject(refused);
  });
});

describe('the command in the hint of a refusal', () => {
  const query = (): string =>
    `{ exportStack(cluster: "${cluster}", stack: "shop", withConfigs: true) { __typename } }`;
  const runHint = ({ text }: { text: string }): Promise<string> =>
    run(/an owner can [^:]*: skep (.*)$/.exec(JSON.parse(text).errors[0].extensions.hint)?.[1] ?? text);
  const grants = () => ({ role: 'OPERATOR', permissions: ['secret:write'], clusters: [cluster] });
  const withPermission = (viewer: any) => ({
    ...viewer,
    permissions: [...viewer.permissions, 'config:reveal'],
  });

  it('adds only the missing permission to a key', async () => {
    const { key } = (await owner('createApiKey', { name: '-shop ci', ...grants(), stacks: ['shop'] }))
      .payload;
    const { viewer } = await system.as(key)(viewerQuery);
    await runHint(await send(system.server, { key, body: JSON.stringify({ query: query() }) }));
    expect((await system.as(key)(viewerQuery)).viewer).toEqual(withPermission(viewer));
  });

  it('adds only the missing permission to an account', async () => {
    await owner('createAccount', { name: 'dev', password, ...grants() });
    const viewer = (await queryAs('dev', viewerQuery)).data?.viewer;
    await runHint(await queryAs('dev', query()));
    expect((await queryAs('dev', viewerQuery)).data?.viewer).toEqual(withPermission(viewer));
  });
});
