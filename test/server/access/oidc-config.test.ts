// The OpenID settings and the file that maps groups to permissions are validated at startup.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sanitizeReturnPath } from '../../../server/access/oidc-endpoint.ts';
import {
  type GroupRule,
  parseGroupRules,
  resolveClusterIds,
  resolveGroupGrants,
} from '../../../server/access/oidc-groups.ts';
import { deriveUserId } from '../../../server/access/users.ts';
import { readConfig } from '../../../server/config/config.ts';

let dir: string;
let groups: string;
const file = (name: string, text: string): string => {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
};
beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
  groups = file('groups.yaml', '- { group: ops, role: OPERATOR, clusters: ["*"] }\n');
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const example = readFileSync(new URL('../../../docs/examples/groups.yaml', import.meta.url), 'utf8');
const settings = (): Record<string, string> => ({
  SKEP_OIDC_ISSUER: 'https://id.example',
  SKEP_OIDC_CLIENT_ID: 'skep',
  SKEP_OIDC_GROUPS: groups,
});

const operator = { role: 'operator', permissions: [], clusters: null, stacks: null };

describe('settings are refused', () => {
  it.each<[of: string, change: () => Record<string, string | undefined>, message: string]>([
    [
      'without an issuer',
      () => ({ SKEP_OIDC_ISSUER: undefined }),
      'SKEP_OIDC_CLIENT_ID: requires SKEP_OIDC_ISSUER',
    ],
    ['without a client id', () => ({ SKEP_OIDC_CLIENT_ID: undefined }), 'SKEP_OIDC_CLIENT_ID: required'],
    ['without a file of groups', () => ({ SKEP_OIDC_GROUPS: undefined }), 'SKEP_OIDC_GROUPS: required'],
    [
      'with an issuer in clear',
      () => ({ SKEP_OIDC_ISSUER: 'http://id.example' }),
      'SKEP_OIDC_ISSUER: must be an https',
    ],
    [
      'with an issuer that is no address',
      () => ({ SKEP_OIDC_ISSUER: 'id.example' }),
      'SKEP_OIDC_ISSUER: must be an https',
    ],
    [
      'with a user in the issuer',
      () => ({ SKEP_OIDC_ISSUER: 'https://a:b@id.example' }),
      'SKEP_OIDC_ISSUER: must be an https',
    ],
    [
      'with a query in the issuer',
      () => ({ SKEP_OIDC_ISSUER: 'https://id.example/?a=b' }),
      'SKEP_OIDC_ISSUER: must be an https',
    ],
    [
      'with scopes that are not OpenID’s',
      () => ({ SKEP_OIDC_SCOPES: 'profile email' }),
      'SKEP_OIDC_SCOPES: must contain openid',
    ],
    [
      'with a secret that is not there',
      () => ({ SKEP_OIDC_CLIENT_SECRET_FILE: join(dir, 'nosuch') }),
      'cannot be read (ENOENT)',
    ],
    [
      'with a secret that is empty',
      () => ({ SKEP_OIDC_CLIENT_SECRET_FILE: file('empty', '\n') }),
      'is empty',
    ],
    [
      'with a method but no secret',
      () => ({ SKEP_OIDC_CLIENT_AUTH_METHOD: 'client_secret_basic' }),
      'SKEP_OIDC_CLIENT_AUTH_METHOD: requires SKEP_OIDC_CLIENT_SECRET_FILE',
    ],
    [
      'with an unknown method',
      () => ({
        SKEP_OIDC_CLIENT_SECRET_FILE: file('secret', 'hush'),
        SKEP_OIDC_CLIENT_AUTH_METHOD: 'private_key_jwt',
      }),
      'must be client_secret_basic or client_secret_post',
    ],
    [
      'with groups that are not there',
      () => ({ SKEP_OIDC_GROUPS: join(dir, 'nosuch') }),
      'cannot be read (ENOENT)',
    ],
    [
      'behind a proxy whose address is not said',
      () => ({ SKEP_BEHIND_PROXY: 'yes' }),
      'SKEP_CONSOLE_URL: required with SKEP_OIDC_ISSUER',
    ],
    [
      'with another role',
      () => ({ SKEP_OIDC_GROUPS: file('bad.yaml', '- { group: a, role: ROOT, clusters: ["*"] }') }),
      'bad.yaml: entry 1, role: ',
    ],
  ])('%s', (_, change, message) => {
    expect(() => readConfig({ ...settings(), ...change() })).toThrow(message);
  });

  it('at startup, with a message and exit code 2', () => {
    const server = fileURLToPath(new URL('../../../dist/server.cjs', import.meta.url));
    const env = {
      ...process.env,
      SKEP_DATA_DIR: join(dir, 'data'),
      ...settings(),
      SKEP_OIDC_ISSUER: 'http://id.example',
    };
    const { status, stderr } = spawnSync(process.execPath, [server], {
      env,
      encoding: 'utf8',
      timeout: 20_000,
    });
    expect([status, stderr.trim()]).toEqual([
      2,
      'skep-server: SKEP_OIDC_ISSUER: must be an https address without user, query and fragment; http only for this machine',
    ]);
  });
});

describe('settings', () => {
  it('are absent if nothing is configured', () => {
    expect(readConfig({}).oidc).toBeNull();
  });

  it('have defaults, and read the secret only from a file', () => {
    expect(readConfig(settings()).oidc).toEqual({
      client: {
        issuer: 'https://id.example/',
        clientId: 'skep',
        clientSecret: null,
        authMethod: null,
        scopes: 'openid profile email',
        groupsClaim: 'groups',
      },
      name: 'id.example',
      combinesGroups: false,
      rules: [{ group: 'ops', grants: [operator] }],
    });
    const more = {
      SKEP_OIDC_ISSUER: 'http://127.0.0.1:8080/realms/one',
      SKEP_OIDC_CLIENT_SECRET_FILE: file('secret', 'hush\n'),
      SKEP_OIDC_CLIENT_AUTH_METHOD: 'Basic',
      SKEP_OIDC_SCOPES: 'openid groups',
      SKEP_OIDC_GROUPS_CLAIM: 'https://example/roles',
      SKEP_OIDC_NAME: 'Our accounts',
    };
    expect(readConfig({ ...settings(), ...more }).oidc).toMatchObject({
      client: {
        issuer: 'http://127.0.0.1:8080/realms/one',
        clientSecret: 'hush',
        authMethod: 'client_secret_basic',
        scopes: 'openid groups',
        groupsClaim: 'https://example/roles',
      },
      name: 'Our accounts',
    });
    const behind = { SKEP_BEHIND_PROXY: 'yes', SKEP_CONSOLE_URL: 'https://skep.example' };
    expect(readConfig({ ...settings(), ...behind }).oidc).not.toBeNull();
  });
});

describe('the groups file', () => {
  it.each([
    ['nothing', '', 'array'],
    ['no entry', '[]', '1'],
    ['no list', 'group: ops', 'array'],
    ['no YAML', '- { group: ops', 'line 1: '],
    ['an alias', '- &a { group: ops, role: VIEWER, clusters: ["*"] }\n- *a', 'aliases are not supported'],
    ['an entry without a group', '- { role: VIEWER, clusters: ["*"] }', 'entry 1, group: '],
    ['an entry without clusters', '- { group: a, role: VIEWER }', 'entry 1, clusters: '],
    ['an entry of no cluster', '- { group: a, role: VIEWER, clusters: [] }', 'entry 1, clusters: '],
    ['all clusters and one', '- { group: a, role: VIEWER, clusters: ["*", b] }', 'must be the only entry'],
    ['a role in small letters', '- { group: a, role: viewer, clusters: ["*"] }', 'entry 1, role: '],
    [
      'another permission',
      '- { group: a, role: VIEWER, clusters: ["*"], permissions: [all] }',
      'entry 1, permissions.0: ',
    ],
    ['a word that means nothing', '- { group: a, role: VIEWER, clusters: ["*"], cluster: b }', 'entry 1: '],
    [
      'a group twice',
      '- { group: a, role: VIEWER, clusters: ["*"] }\n- { group: a, role: ADMIN, clusters: ["*"] }',
      'entry 2, group: a appears twice',
    ],
  ])('is refused with %s', (_, text, message) => {
    expect(() => parseGroupRules(text)).toThrow(message);
  });

  it('is YAML or JSON, and the documented example is valid', () => {
    const rules = parseGroupRules(example);
    expect(rules.map(({ group, grants: [grant] }) => [group, grant?.role, grant?.clusters])).toEqual([
      ['platform-admins', 'admin', null],
      ['ops', 'operator', null],
      ['shop-team', 'admin', ['shop', 'shop-staging']],
      ['everybody', 'viewer', null],
    ]);
    const document = readFileSync(new URL('../../../docs/server/users.md', import.meta.url), 'utf8');
    const shown = /```text\n([^`]+)```/.exec(document)?.[1] ?? '';
    expect(
      parseGroupRules(shown).map(({ group, grants }) => [group, grants.map(({ role }) => role)]),
    ).toEqual([
      ['platform-admins', ['admin']],
      ['shop-developers', ['viewer', 'operator']],
    ]);
    expect(parseGroupRules(JSON.stringify([{ group: 'ops', role: 'OPERATOR', clusters: ['*'] }]))).toEqual([
      { group: 'ops', grants: [operator] },
    ]);
  });

  it('grants the permissions of the first matching entry, for clusters by name or id', () => {
    const rules: readonly GroupRule[] = parseGroupRules(example);
    const ids = (name: string): string[] => (name === 'shop' ? ['id-of-shop'] : [name]);
    const rights = (...of: string[]) => resolveGroupGrants(rules, of, ids);
    expect(rights('nobody')).toBeNull();
    expect(rights()).toBeNull();
    const shopAdmin = { ...operator, role: 'admin', clusters: ['id-of-shop', 'shop-staging'] };
    expect(rights('everybody', 'shop-team')).toEqual([shopAdmin]);
    expect(rights('everybody', 'shop-team', 'ops')).toEqual([operator]);
    expect(resolveGroupGrants(rules, ['everybody', 'shop-team'], ids, true)).toEqual([
      shopAdmin,
      { ...operator, role: 'viewer' },
    ]);
    // Letter by letter.
    expect(rights('Ops', 'ops ')).toBeNull();
  });
});

it('a cluster named after the id of another gets none of its permissions', () => {
  const clusters = [
    { id: 'a', name: 'b' },
    { id: 'b', name: 'shop' },
    { id: 'c', name: 'shop' },
  ];
  const ids = (idOrName: string) => resolveClusterIds(clusters, idOrName);
  expect([ids('b'), ids('shop'), ids('later')]).toEqual([['b'], ['b', 'c'], ['later']]);
});

it('a user’s id is derived from issuer and subject', () => {
  const ids = [
    deriveUserId('https://a.example', 'b'),
    deriveUserId('https://a.exampleb', ''),
    deriveUserId('https://a.example', 'B'),
    deriveUserId('https://b.example', 'b'),
  ];
  expect(new Set(ids).size).toBe(4);
  expect(deriveUserId('https://a.example', 'b')).toBe(ids[0]);
});

it.each([
  ['/nodes/a?b=c', '/nodes/a?b=c'],
  ['/nodes#part', '/nodes'],
  ['/../../session/x', '/'],
  ['//evil.example', '/'],
  ['/.//evil.example', '/'],
  ['/a/..//evil.example', '/'],
  ['/.\\evil.example', '/evil.example'],
  ['/%2f%2fevil.example', '/%2f%2fevil.example'],
  [null, '/'],
  ['', '/'],
])('the return path %j becomes %j', (requested, path) => {
  expect(sanitizeReturnPath(requested)).toBe(path);
});
