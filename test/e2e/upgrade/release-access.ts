// The tests that an upgrade widens no host, key or account, and that it leaves a way to get an owner.
import { expect, it } from 'vitest';
import { createRequester, postGraphQL } from '../../../lab/client.ts';
import type { ServerProcess } from '../../../lab/processes.ts';
import { send } from '../../server/api/raw.ts';
import { getOrigin, signIn } from '../../support/console-session.ts';
import { createPerform } from '../../support/perform.ts';
import { newestRelease, readRecordedField, readReleaseInfo } from '../../support/releases.ts';
import { runServerCommand } from '../../support/server-command.ts';
import { splitArgs } from '../../support/skep.ts';

type Permission = { name: string; roles: string[] };

const listNames = (items: readonly { name: string }[]): string[] => items.map(({ name }) => name).sort();
const listRolePermissions = (permissions: readonly Permission[], role: string): string[] =>
  listNames(permissions.filter(({ roles }) => roles.includes(role)));

/** Declares the tests in the current suite. They add keys and sessions. */
export const testReleaseAccess = (name: string, getServer: () => ServerProcess): void => {
  const { adminKey } = readReleaseInfo(name);
  const graphql = createRequester(() => getServer().url, adminKey);
  const oldPermissions: Permission[] = readRecordedField(name, 'permissions');
  /** Earlier releases added the permissions of their new features to the roles. */
  const releasedSince: Permission[] = readRecordedField(newestRelease, 'permissions').filter(
    (permission: Permission) => !listNames(oldPermissions).includes(permission.name),
  );

  it('adds no permission to a role', async () => {
    const { permissions } = await graphql('{ permissions { name roles } }');
    for (const role of ['VIEWER', 'OPERATOR', 'ADMIN'])
      expect(listRolePermissions(permissions, role)).toEqual(
        listRolePermissions([...oldPermissions, ...releasedSince], role),
      );
  });

  it('widens no key', async () => {
    const { apiKeys } = await graphql('{ apiKeys { id role isOwner clusters stacks permissions { name } } }');
    const oldKeys = readRecordedField(name, 'apiKeys');
    expect(apiKeys).toHaveLength(oldKeys.length);
    for (const { id, role, isOwner = false, clusters, stacks = null, permissions } of oldKeys) {
      const key = apiKeys.find((other: { id: string }) => other.id === id);
      expect(key).toMatchObject({ role, isOwner, clusters, stacks });
      const added = isOwner ? listNames(releasedSince) : listRolePermissions(releasedSince, role);
      const allowed = [...listNames(permissions), ...(stacks ? [] : added)];
      expect(listNames(key.permissions)).toEqual(allowed.sort());
    }
  });

  it('widens no account or host', async () => {
    const { accounts, hosts } = await graphql(
      '{ accounts { id role isOwner permissions clusters } hosts { edges { node { id allow } } } }',
    );
    const oldAccounts: object[] = readRecordedField(name, 'accounts') ?? [];
    expect(oldAccounts.map((account) => ({ isOwner: false, ...account }))).toMatchObject(accounts);
    expect(readRecordedField(name, 'hosts')).toMatchObject(hosts);
  });

  const hasOwner = readRecordedField(name, 'apiKeys').some((key: { isOwner?: boolean }) => key.isOwner);
  if (hasOwner) return;
  it('gets an owner only through the command that its refusals name', async () => {
    const server = getServer();
    const { failure } = await createPerform(server.url, adminKey)('createApiKey', {
      name: 'me',
      role: 'OWNER',
    });
    expect(failure).toMatchObject({ code: 'FORBIDDEN', hint: expect.stringContaining('no owner yet') });
    const command = /skep-server (.*)$/.exec(failure.hint)?.[1] ?? '';
    const { cluster, viewerKey } = readReleaseInfo(name);
    const reveal = `mutation { revealJoinToken(input: { cluster: "${cluster}", role: WORKER }) { token } }`;
    const readHint = async () =>
      (await postGraphQL(server.url, viewerKey, reveal)).body.errors?.[0]?.extensions?.hint;

    const [, ticket = ''] = (await runServerCommand(splitArgs(command))).text.trim().split('#ticket=');
    const headers = { cookie: await signIn(server, { ticket }), origin: getOrigin(server) };
    expect(await readHint()).toContain(`"skep-server ${command}"`);
    const query = 'mutation { createApiKey(input: { name: "me", role: OWNER }) { apiKey { isOwner } } }';
    const { data } = await send(server, { key: null, body: JSON.stringify({ query }), headers });
    expect(data).toEqual({ createApiKey: { apiKey: { isOwner: true } } });
    expect(await readHint()).toMatch(/^an owner can/);
  });
};
