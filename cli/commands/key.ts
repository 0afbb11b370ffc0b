// `skep key`: manages the API keys of frontends, scripts and users.

import type { Command } from 'commander';
import { notFoundError, usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  type ApiKeyFieldsFragment,
  ApiKeysDocument,
  type ApiKeysQuery,
  CreateApiKeyDocument,
  RevokeApiKeyDocument,
  type Role,
  UpdateApiKeyDocument,
} from '../generated/documents.ts';
import {
  type GrantFormatter,
  type GrantOptions,
  grantOption,
  loadGrantFormatter,
  resolveGrants,
} from '../grants.ts';
import { creatorColumn } from '../output/creator-column.ts';
import { type Column, formatTimeAgo, formatTimeFor, printList } from '../output/print.ts';
import { checkSecretOutput, outputSecret } from '../output/secret-output.ts';
import { parseRole, resolvePermissions } from '../permissions.ts';
import { resolveClusterIds } from '../resolve-names.ts';
import {
  addRevokeAccessOptions,
  type RevokeAccessOptions,
  revokesAccess,
  runRevokeAccess,
} from '../revoke-access.ts';
import { performAction, reportResult, runAction } from '../run-action.ts';
import type { Session } from '../session.ts';
import { collectText, parseDuration } from '../values.ts';

const createColumns = (formatGrants: GrantFormatter): Column<ApiKeysQuery['apiKeys'][number]>[] => [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['GRANTS', (key) => formatGrants(key).join(' ')],
  ['CREATED', ({ createdAt }) => formatTimeAgo(createdAt)],
  ['USED', ({ lastUsedAt }) => formatTimeAgo(lastUsedAt)],
  ['EXPIRES', ({ expiresAt }) => expiresAt ?? 'never'],
  ['REVOKED', ({ revokedAt }) => formatTimeAgo(revokedAt)],
  creatorColumn,
];

/** Finds a key by id, or by name among those that are not revoked. A valid key goes before an expired one. */
const resolveKey = async (
  session: Session,
  ref: string,
  command: 'revoke' | 'update',
): Promise<ApiKeyFieldsFragment> => {
  const { apiKeys } = await session.request(ApiKeysDocument, {});
  const byId = apiKeys.find(({ id }) => id === ref);
  const named = apiKeys.filter(({ name, revokedAt }) => name === ref && revokedAt === null);
  const valid = named.filter(({ expiresAt }) => expiresAt === null || Date.parse(expiresAt) > Date.now());
  if (!byId && valid.length > 1)
    throw usageError(
      `'${ref}' matches several keys: ${valid.map(({ id, createdAt }) => `${id} (created ${createdAt})`).join(', ')}`,
      `Nothing was ${command}d. Use the id: skep key ${command} ID`,
    );
  const found = byId ?? valid[0] ?? named[0];
  if (!found) throw notFoundError(`There is no key ${ref}.`, 'List keys: skep key ls');
  return found;
};

export const addKey = (runtime: CliRuntime, program: Command): void => {
  const key = addGroup(program, 'key', 'Manage API keys');

  addSubcommand<
    GrantOptions & {
      role?: Role;
      forCluster?: string[];
      forStack?: string[];
      permission?: string[];
      expires?: number;
      output?: string;
    }
  >(
    runtime,
    key,
    'create <name>',
    {
      summary: 'Create an API key; it is shown once',
      isAction: true,
      examples: [
        'key create deploy --role operator --output deploy.key',
        'key create me --role owner --output me.key',
        "key create shop-pipeline --grant 'operator:stack=shop-*,permission=secret:write'",
        'key create dashboard --expires 30d -q | skep context create dashboard --server https://skep.example.org',
      ],
    },
    (command) =>
      command
        .addOption(grantOption())
        .option('--role <role>', 'role: viewer (default), operator, admin or owner', parseRole)
        .option('--for-cluster <cluster>', 'limit the key to this cluster; may be repeated', collectText)
        .option(
          '--for-stack <stack>',
          'limit the key to this stack and what is in it; may be repeated',
          collectText,
        )
        .option(
          '--permission <permission>',
          'permission in addition to the role, or all that you have: all; may be repeated',
          collectText,
        )
        .option('--expires <duration>', 'how long the key is valid; default and maximum 365d', parseDuration)
        .option('-o, --output <file>', 'write the key to a new file that only you can read'),
    async (session, [name = ''], options) => {
      const { role = 'VIEWER', permission, expires, forCluster, forStack: stacks } = options;
      checkSecretOutput(session, options.output);
      const access = options.grant
        ? { grants: await resolveGrants(session, options) }
        : {
            role,
            stacks,
            clusters: await resolveClusterIds(session, forCluster),
            permissions: await resolvePermissions(session, permission),
          };
      const expiresAt =
        expires === undefined ? undefined : new Date(Date.now() + expires * 1_000).toISOString();
      const input = { name, ...access, expiresAt };
      const result = await performAction(session, CreateApiKeyDocument, input, options, { secret: true });
      return reportResult(session, result, (_, { key: secret, apiKey }) =>
        outputSecret(session, secret, options.output, [
          `Key ${apiKey?.name} (${apiKey?.id}) is valid until ${formatTimeFor(session.isPretty.err, apiKey?.expiresAt)}. It is not shown again.`,
        ]),
      );
    },
  );

  addSubcommand(
    runtime,
    key,
    'ls',
    { summary: 'List API keys', aliases: ['list'], examples: ['key ls'] },
    noOptions,
    async (session) => {
      const { apiKeys } = await session.request(ApiKeysDocument, {});
      printList(session, apiKeys, createColumns(await loadGrantFormatter(session, apiKeys)));
      return 'succeeded';
    },
  );

  addSubcommand<GrantOptions>(
    runtime,
    key,
    'update <key>',
    {
      summary: 'Replace the grants of an API key, by name or id; ends its open streams',
      isAction: true,
      examples: ["key update deploy --grant viewer --grant 'operator:stack=shop-*'"],
    },
    (command) => command.addOption(grantOption('; replaces all grants').makeOptionMandatory()),
    async (session, [ref = ''], options) => {
      const grants = await resolveGrants(session, options);
      const { id, name } = await resolveKey(session, ref, 'update');
      return runAction(session, UpdateApiKeyDocument, { id, grants }, options, () => [name]);
    },
  );

  addSubcommand<RevokeAccessOptions>(
    runtime,
    key,
    'revoke <key>',
    {
      summary: 'Revoke an API key by name or id',
      isAction: true,
      examples: [
        "key revoke deploy --reason 'it was in a log'",
        'key revoke laptop --revoke-access --keep deploy',
      ],
    },
    addRevokeAccessOptions,
    async (session, [ref = ''], options) => {
      const { id, name } = await resolveKey(session, ref, 'revoke');
      if (revokesAccess(options)) return runRevokeAccess(session, id, options);
      return runAction(session, RevokeApiKeyDocument, { id }, options, () => [name]);
    },
  );
};
