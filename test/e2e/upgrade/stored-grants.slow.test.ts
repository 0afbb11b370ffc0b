// Keys, accounts and group files in the form that the releases stored them allow exactly what they allowed then.
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseGroupRules, resolveGroupGrants } from '../../../server/access/oidc-groups.ts';
import { openSqlite } from '../../../server/platform/database/open-sqlite.ts';
import { overHttp } from '../../server/access/call.ts';
import { matrix } from '../../server/access/matrix.ts';
import { send } from '../../server/api/raw.ts';
import { getOrigin, signIn } from '../../support/console-session.ts';
import { startInProcessServer } from '../../support/in-process.ts';
import { createPerform } from '../../support/perform.ts';
import { readRecordedField, readReleaseInfo, unpackRelease } from '../../support/releases.ts';
import { gracefulCommand } from '../../support/services.ts';
import { subscribeSse } from '../../support/sse.ts';
import { type System, startSystem } from '../../support/system.ts';

/** The last release without grants. The migrations of earlier ones lead to its tables. */
const release = '0.2.0';
const { adminKey, stack: fixture, cluster: formerCluster } = readReleaseInfo(release);
if (!fixture) throw new Error(`${release} has no key for a stack`);

/** What 0.2.0 allowed to a key for stacks. */
const stackPermissions = [
  ...['cluster:read', 'operation:read', 'operation:cancel', 'operation:undo', 'log:read', 'task:exec'],
  ...['service:write', 'network:write', 'config:write', 'config:reveal', 'secret:write'],
  ...['service:privileged', 'service:engine'],
];
const stackRootFields = [
  ...[
    'viewer',
    'permissions',
    'serverVersion',
    'eventCursor',
    'clusters',
    'stacks',
    'planStack',
    'exportStack',
  ],
  ...['stackVersions', 'serviceVersions', 'versionContent', 'versionDiff', 'service', 'services', 'secrets'],
  ...['configs', 'configContent', 'volumes', 'networks', 'network', 'logs', 'operation', 'operations'],
];

type StoredRow = {
  id: string;
  role: string;
  permissions: string[];
  clusters: string[] | null;
  stacks: string[] | null;
};
const defaults = { role: 'operator', permissions: [], clusters: null, stacks: null };
const rows: StoredRow[] = [
  { ...defaults, id: 'shopkey1', role: 'admin', permissions: ['config:reveal'], stacks: ['shop'] },
  { ...defaults, id: 'pattern1', stacks: ['shop-*'] },
  { ...defaults, id: 'pattern2', stacks: ['*', 'shop*', 'zebra'] },
  { ...defaults, id: 'elsewhr1', clusters: [formerCluster], stacks: ['shop'] },
  { ...defaults, id: 'elsewhr2', role: 'viewer', permissions: ['log:read'], clusters: [formerCluster] },
  { ...defaults, id: 'nowhere1', role: 'admin', clusters: [] },
  { ...defaults, id: 'allofit1', permissions: ['secret:reveal'] },
];
const accountRows = rows.filter(({ stacks }) => stacks === null);

/** Each row copies the hash of the fixture's key or account, so that its secret is known. */
const getKey = (id: string): string => fixture.key.replace(/^skep_key_[a-z0-9]{8}/, `skep_key_${id}`);

const insertRows = (file: string): void => {
  const db = openSqlite(file);
  const toJson = (list: string[] | null): string | null => list && JSON.stringify(list);
  for (const { id, role, permissions, clusters, stacks } of rows) {
    const values = [role, toJson(permissions), toJson(clusters)];
    db.prepare(
      `INSERT INTO ApiKey (id, name, role, permissionsJson, clustersJson, stacksJson, hash, createdAt)
       SELECT ?, ?, ?, ?, ?, ?, hash, createdAt FROM ApiKey WHERE name = 'pipeline'`,
    ).run(id, id, ...values, toJson(stacks));
    if (stacks === null)
      db.prepare(
        `INSERT INTO Account (id, name, role, permissionsJson, clustersJson, passwordHash, passwordSetAt, createdAt)
         SELECT ?, ?, ?, ?, ?, passwordHash, passwordSetAt, createdAt FROM Account WHERE name = ?`,
      ).run(`person_${id}`, id, ...values, fixture.account.name);
  }
  // The receivers of the fixture are gone, and their ports may belong to other tests.
  db.exec('DELETE FROM WebhookDelivery; DELETE FROM Webhook');
  db.close();
};

const listReleasePermissions = ({ role, permissions, clusters, stacks }: StoredRow): string[] =>
  (readRecordedField(release, 'permissions') as { name: string; roles: string[] }[])
    .filter(({ name, roles }) => roles.includes(role.toUpperCase()) || permissions.includes(name))
    .map(({ name }) => name)
    .filter((name) => clusters?.length !== 0 && (stacks === null || stackPermissions.includes(name)))
    .sort();

describe(`the keys and accounts of ${release}`, () => {
  let system: System;
  let cluster: string;
  let startCursor: string;
  const toDeployment = (stack: string, revision: number) => {
    const deploy = { update_config: { monitor: '10ms' } };
    const web = { image: 'bb:1', entrypoint: gracefulCommand, environment: [`A=${revision}`], deploy };
    const files = [{ name: 'stack.yml', content: JSON.stringify({ services: { web } }) }];
    return { cluster, stack, files, resolveImage: 'NEVER' };
  };
  const succeed = async (mutation: string, input: Record<string, unknown>) => {
    const operation = await createPerform(system.server.url, adminKey)(mutation, input);
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    return operation;
  };

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '29.0', speed: 10 },
      hosts: 1,
      launch: async (options) => {
        unpackRelease(release, join(options.dir, 'data'));
        insertRows(join(options.dir, 'data/skep.db'));
        return { ...(await startInProcessServer(options)), adminKey };
      },
    });
    const [{ hostId, host }] = system.members as [System['members'][number]];
    const input = { host: hostId, name: 'after-upgrade', advertiseAddr: host.address };
    cluster = (await succeed('initCluster', input)).clusterId.id;
    ({ eventCursor: startCursor } = await system.graphql('{ eventCursor }'));
    for (const stack of ['shop', 'shop-pr1', 'zebra']) await succeed('deployStack', toDeployment(stack, 1));
  });
  afterAll(() => system?.stop());

  const viewerQuery = '{ viewer { role isOwner permissions clusters } }';
  const expectSameAccess = (viewer: Record<string, any>, row: StoredRow): void =>
    expect({ ...viewer, permissions: viewer.permissions.toSorted() }).toEqual({
      role: row.role.toUpperCase(),
      isOwner: false,
      permissions: listReleasePermissions(row),
      clusters: row.clusters,
    });

  it.each(rows)('the key $id has its permissions and clusters', async (row) =>
    expectSameAccess((await system.as(getKey(row.id))(viewerQuery)).viewer, row),
  );

  it.each(accountRows)('the account $id has its permissions and clusters', async (row) => {
    const cookie = await signIn(system.server, { name: row.id, password: fixture.account.password });
    const headers = { cookie, origin: getOrigin(system.server) };
    const body = JSON.stringify({ query: viewerQuery });
    const { data } = await send(system.server, { key: null, body, headers });
    expectSameAccess(data?.viewer, row);
  });

  it.each([
    ['shopkey1', ['shop']],
    ['pattern1', []],
    ['pattern2', ['zebra']],
    ['elsewhr1', []],
    ['allofit1', ['shop', 'shop-pr1', 'zebra']],
  ])('the key %s sees and changes only the stacks %j', async (id, expected) => {
    const { data } = await overHttp(system.server, getKey(id), `{ stacks(cluster: "${cluster}") { name } }`);
    expect((data?.stacks ?? []).map(({ name }: { name: string }) => name)).toEqual(expected);
    for (const stack of ['shop', 'shop-pr1', 'zebra']) {
      const input = { cluster, stack, dryRun: true };
      const { state } = await createPerform(system.server.url, getKey(id))('removeStack', input);
      expect(state === 'REFUSED', stack).toBe(!expected.includes(stack));
    }
  });

  it('a key for stacks gets no problems, audit records or further subscriptions', async () => {
    const key = getKey('shopkey1');
    const allowed: string[] = [];
    for (const [field, { selection }] of Object.entries(matrix.Query))
      if ((await overHttp(system.server, key, `{ ${selection} }`)).code !== 'FORBIDDEN') allowed.push(field);
    // These are new, and describe only the key's own operations and stacks.
    const addedFields = ['operationByKey', 'stackApprovals', 'stackRequirements'];
    expect(allowed.sort()).toEqual([...stackRootFields, ...addedFields].sort());
    for (const [field, { selection }] of Object.entries(matrix.Subscription)) {
      if (['operationChanged', 'logLines'].includes(field)) continue;
      const query = `subscription($after: String) { ${selection} }`;
      expect((await overHttp(system.server, key, query, { after: startCursor })).code, field).toBe(
        'FORBIDDEN',
      );
    }
  });

  it('a key for stacks gets no further mutations', async () => {
    const perform = createPerform(system.server.url, getKey('shopkey1'));
    expect(await perform('acceptDataMove', { cluster, service: 'shop_web' })).toMatchObject({
      failure: { code: 'FORBIDDEN' },
    });
    expect(await perform.error('createSignInLink', {})).toMatchObject({ code: 'FORBIDDEN' });
    const silence = { cluster, stack: 'shop', seconds: 60, reason: 'test' };
    expect(await perform.error('createSilence', silence)).toMatchObject({ code: 'FORBIDDEN' });
  });

  it('a key for stacks sees and undoes only its own operations', async () => {
    const key = getKey('shopkey1');
    const perform = createPerform(system.server.url, key);
    const foreign = await succeed('deployStack', toDeployment('shop', 2));
    for (const mutation of ['undoOperation', 'cancelOperation'])
      expect(await perform(mutation, { id: foreign.id })).toMatchObject({ failure: { code: 'NOT_FOUND' } });
    const own = await perform('deployStack', toDeployment('shop', 3));
    expect(own).toMatchObject({ state: 'SUCCEEDED', failure: null });

    const events = subscribeSse(
      system.server.url,
      key,
      `subscription { operationChanged(after: "${startCursor}") { operation { id actor { name } } } }`,
    );
    await events.next(({ operation }) => operation.id === own.id, 'its own deployment');
    events.stop();
    const { operation, operations } = await system.as(key)(
      `{ operation(id: "${foreign.id}") { id } operations { edges { node { actor { name } } } } }`,
    );
    expect(operation).toBeNull();
    const visible = [
      ...events.received.map((event) => event.operation),
      ...operations.edges.map(({ node }: any) => node),
    ];
    expect([...new Set(visible.map(({ actor }) => actor.name))]).toEqual(['shopkey1']);
  });
});

describe('the groups file that every release documents', () => {
  const rules = parseGroupRules(`
    - { group: platform-admins, role: ADMIN, clusters: ["*"], permissions: [secret:reveal] }
    - { group: ops, role: OPERATOR, clusters: ["*"] }
    - { group: shop-team, role: ADMIN, clusters: [shop, shop-staging] }
    - { group: everybody, role: VIEWER, clusters: ["*"] }`);

  it.each([
    [['everybody', 'platform-admins'], { role: 'admin', permissions: ['secret:reveal'] }],
    [['everybody', 'shop-team', 'ops'], { role: 'operator' }],
    [['everybody', 'shop-team'], { role: 'admin', clusters: ['shop', 'shop-staging'] }],
    [['everybody'], { role: 'viewer' }],
  ])('gives %j only the first matching entry', (groups, grant) =>
    expect([resolveGroupGrants(rules, groups, (name) => [name])].flat()).toMatchObject([
      { permissions: [], clusters: null, ...grant },
    ]),
  );
});
