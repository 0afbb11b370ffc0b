// `skep account`: manages the users who sign in to the console with a name and a password.
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import {
  addGroup,
  addSubcommand,
  type CliRuntime,
  noOptions,
  parsedOption,
  repeatableOption,
} from '../command.ts';
import {
  type AccountFieldsFragment,
  AccountsDocument,
  CreateAccountDocument,
  DeleteAccountDocument,
  type Role,
  SetPasswordDocument,
  UpdateAccountDocument,
} from '../generated/documents.ts';
import { formatRole, parseRole, resolvePermissions } from '../permissions.ts';
import { type Column, formatTimeAgo, printList } from '../print.ts';
import { resolveClusterIds } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { readOrPromptPassword } from '../values.ts';

const columns: Column<AccountFieldsFragment>[] = [
  ['NAME', ({ name }) => name],
  ['ROLE', formatRole],
  ['PERMISSIONS', ({ permissions }) => permissions.join(',')],
  ['CLUSTERS', ({ clusters }) => clusters?.join(',') ?? 'all'],
  ['CREATED', ({ createdAt }) => formatTimeAgo(createdAt)],
  ['PASSWORD SET', ({ passwordSetAt }) => formatTimeAgo(passwordSetAt)],
  ['STATUS', ({ disabledAt }) => (disabledAt ? 'Disabled' : 'Active')],
];

type AccessOptions = { role?: Role; permission?: string[]; forCluster?: string[] };

const addAccessOptions = (command: Command): Command =>
  command
    .addOption(parsedOption('--role <role>', 'viewer, operator, admin or owner', parseRole))
    .addOption(
      repeatableOption(
        '--permission <permission>',
        'permission beyond the role, or all that you have: all; can be repeated',
      ),
    )
    .addOption(repeatableOption('--for-cluster <cluster>', 'only for this cluster; can be repeated'));

const passwordFileOption = [
  '--password-file <file>',
  'file with the password; default: standard input',
] as const;

export const addAccount = (runtime: CliRuntime, program: Command): void => {
  const account = addGroup(program, 'account', 'Manage accounts that sign in with a password');

  addSubcommand<AccessOptions & { passwordFile?: string }>(
    runtime,
    account,
    'create <name>',
    {
      summary: 'Create an account; asks for the password on a terminal',
      isAction: true,
      examples: [
        'account create alice --role operator',
        'account create bob --for-cluster shop --password-file bob.txt',
      ],
    },
    (command) => addAccessOptions(command).option(...passwordFileOption),
    async (session, [name = ''], options) => {
      const { role = 'VIEWER', permission, forCluster } = options;
      const permissions = await resolvePermissions(session, permission);
      const clusters = await resolveClusterIds(session, forCluster);
      const password = await readOrPromptPassword(options.passwordFile, `Password for ${name}: `);
      const input = { name, role, permissions, clusters, password };
      return runAction(session, CreateAccountDocument, input, options, () => [name]);
    },
  );

  addSubcommand(
    runtime,
    account,
    'ls',
    { summary: 'List accounts', aliases: ['list'], examples: ['account ls'] },
    noOptions,
    async (session) => {
      const { accounts } = await session.request(AccountsDocument, {});
      printList(session, accounts, columns);
      return 'succeeded';
    },
  );

  addSubcommand<AccessOptions & { allClusters?: boolean; disable?: boolean; enable?: boolean }>(
    runtime,
    account,
    'update <name>',
    {
      summary: 'Change the rights of an account, or disable it; signs it out',
      isAction: true,
      examples: ['account update alice --role admin', 'account update bob --disable'],
    },
    (command) =>
      addAccessOptions(command)
        .option('--all-clusters', 'for all clusters')
        .option('--disable', 'the account can no longer sign in')
        .option('--enable', 'the account can sign in again'),
    async (session, [name = ''], options) => {
      const { role, permission, forCluster, allClusters, disable, enable } = options;
      if (disable && enable) throw usageError('Use --disable or --enable, not both.');
      const permissions = await resolvePermissions(session, permission);
      const clusters = await resolveClusterIds(session, forCluster);
      const disabled = disable ? true : enable ? false : undefined;
      const input = { account: name, role, permissions, clusters, allClusters, disabled };
      return runAction(session, UpdateAccountDocument, input, options, () => [name]);
    },
  );

  addSubcommand<{ passwordFile?: string }>(
    runtime,
    account,
    'passwd <name>',
    {
      summary: 'Set the password of an account; signs it out',
      isAction: true,
      examples: ['account passwd alice', 'account passwd alice --password-file new.txt'],
    },
    (command) => command.option(...passwordFileOption),
    async (session, [name = ''], options) => {
      const password = await readOrPromptPassword(options.passwordFile, `New password for ${name}: `);
      return runAction(session, SetPasswordDocument, { account: name, password }, options, () => [name]);
    },
  );

  addSubcommand(
    runtime,
    account,
    'rm <name>',
    { summary: 'Delete an account', aliases: ['remove'], isAction: true, examples: ['account rm alice'] },
    noOptions,
    (session, [name = ''], options) =>
      runAction(session, DeleteAccountDocument, { account: name }, options, () => [name]),
  );
};
