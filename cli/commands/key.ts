// `skep key`: the API keys of frontends, scripts and people.
import type { Command } from 'commander';
import { act, perform, tell } from '../act.ts';
import { group, leaf, parsed, plain, repeated, type Setting } from '../command.ts';
import { notFound } from '../complaint.ts';
import { theCluster } from '../find.ts';
import {
  type ApiKeyFieldsFragment,
  ApiKeysDocument,
  CreateApiKeyDocument,
  RevokeApiKeyDocument,
  type Role,
} from '../generated/documents.ts';
import { checkOutput, keepSecret } from '../keep-secret.ts';
import { permissionsMeant } from '../permissions.ts';
import { ago, type Column, printList } from '../print.ts';
import { parseDuration, parseWord } from '../values.ts';

const columns: Column<ApiKeyFieldsFragment>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['ROLE', ({ role }) => role.toLowerCase()],
  ['CLUSTERS', ({ clusters }) => clusters?.join(',') ?? 'all'],
  ['STACKS', ({ stacks }) => stacks?.join(',') ?? 'all'],
  ['CREATED', ({ createdAt }) => ago(createdAt)],
  ['USED', ({ lastUsedAt }) => ago(lastUsedAt)],
  ['EXPIRES', ({ expiresAt }) => expiresAt ?? 'never'],
  ['REVOKED', ({ revokedAt }) => ago(revokedAt)],
];

export const addKey = (setting: Setting, program: Command): void => {
  const key = group(program, 'key', 'Manage API keys');

  leaf<{
    role?: Role;
    forCluster?: string[];
    forStack?: string[];
    permission?: string[];
    expires?: number;
    output?: string;
  }>(
    setting,
    key,
    'create <name>',
    {
      summary: 'Create an API key; it is shown once',
      acts: true,
      examples: [
        'key create deploy --role operator --output deploy.key',
        'key create me --role admin --permission all --output me.key',
        'key create shop-pipeline --role operator --for-stack shop --permission secret:write',
        'key create dashboard --expires 30d -q | skep context create dashboard --server https://skep.example.org',
      ],
    },
    (command) =>
      command
        .addOption(
          parsed(
            '--role <role>',
            'role: viewer (default), operator or admin',
            parseWord('VIEWER', 'OPERATOR', 'ADMIN'),
          ),
        )
        .addOption(repeated('--for-cluster <cluster>', 'limit the key to this cluster; may be repeated'))
        .addOption(
          repeated('--for-stack <stack>', 'limit the key to this stack and what is in it; may be repeated'),
        )
        .addOption(
          repeated(
            '--permission <permission>',
            'permission in addition to the role, or all that you have: all; may be repeated',
          ),
        )
        .addOption(
          parsed(
            '--expires <duration>',
            'how long the key is valid; default and maximum 365d',
            parseDuration,
          ),
        )
        .option('-o, --output <file>', 'write the key to a new file that only you can read'),
    async (session, [name = ''], options) => {
      const { role = 'VIEWER', permission, expires, forCluster, forStack: stacks } = options;
      checkOutput(session, options.output);
      const clusters =
        forCluster && (await Promise.all(forCluster.map(async (ref) => (await theCluster(session, ref)).id)));
      const permissions = await permissionsMeant(session, permission);
      const expiresAt =
        expires === undefined ? undefined : new Date(Date.now() + expires * 1_000).toISOString();
      const input = { name, role, clusters, stacks, permissions, expiresAt };
      const done = await perform(session, CreateApiKeyDocument, input, options, { secret: true });
      return tell(session, done, (_, { key: made, apiKey }) =>
        keepSecret(session, made, options.output, [
          `Key ${apiKey?.name} (${apiKey?.id}) is valid until ${apiKey?.expiresAt}. It is not shown again.`,
        ]),
      );
    },
  );

  leaf(
    setting,
    key,
    'ls',
    { summary: 'List API keys', aliases: ['list'], examples: ['key ls'] },
    plain,
    async (session) => {
      const { apiKeys } = await session.ask(ApiKeysDocument, {});
      printList(session, apiKeys, columns);
      return 'succeeded';
    },
  );

  leaf(
    setting,
    key,
    'revoke <key>',
    {
      summary: 'Revoke an API key by name or id',
      acts: true,
      examples: ["key revoke deploy --reason 'it was in a log'"],
    },
    plain,
    async (session, [ref], options) => {
      const { apiKeys } = await session.ask(ApiKeysDocument, {});
      const found =
        apiKeys.find(({ id }) => id === ref) ??
        apiKeys.find(({ name, revokedAt }) => name === ref && revokedAt === null);
      if (!found) throw notFound(`There is no key ${ref}.`, 'List keys: skep key ls');
      return act(session, RevokeApiKeyDocument, { id: found.id }, options, () => [found.name]);
    },
  );
};
