// `skep account`: manages the users who sign in to the console with a name and a password.

import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  AccountCredentialsDocument,
  type AccountCredentialsQuery,
  type AccountFieldsFragment,
  AccountsDocument,
  CreateAccountDocument,
  DeleteAccountDocument,
  InviteAccountDocument,
  RemoveSecondFactorDocument,
  type Role,
  SetPasswordDocument,
  UpdateAccountDocument,
  type UpdateAccountInput,
} from '../generated/documents.ts';
import {
  type GrantFormatter,
  type GrantOptions,
  grantOption,
  loadGrantFormatter,
  resolveGrants,
} from '../grants.ts';
import { findUnknownCoordinate } from '../older-server.ts';
import { withCreatorOnTerminal } from '../output/creator-column.ts';
import { type Column, formatTimeAgo, formatTimeFor, printList } from '../output/print.ts';
import { checkSecretOutput, outputSecret } from '../output/secret-output.ts';
import { parseRole, resolvePermissions } from '../permissions.ts';
import { resolveClusterIds } from '../resolve-names.ts';
import {
  addRevokeAccessOptions,
  createAccountChange,
  type RevokeAccessOptions,
  revokesAccess,
  runRevokeAccess,
} from '../revoke-access.ts';
import { performAction, reportResult, runAction } from '../run-action.ts';
import type { Session } from '../session.ts';
import { collectText, readOrPromptPassword } from '../values.ts';

type AccountRow = AccountFieldsFragment & AccountCredentialsQuery['accounts'][number];

const fetchAccounts = async (session: Session): Promise<AccountRow[]> => {
  const { accounts } = await session.request(AccountsDocument, {});
  const credentials = await session.request(AccountCredentialsDocument, {}).catch((error: unknown) => {
    if (findUnknownCoordinate(error) !== 'Account.hasPassword') throw error;
  });
  return accounts.map((account) => ({
    ...account,
    hasPassword: true,
    hasSecondFactor: false,
    invitationExpiresAt: null,
    ...credentials?.accounts.find(({ id }) => id === account.id),
  }));
};

const formatStatus = ({ disabledAt, hasPassword, invitationExpiresAt }: AccountRow): string => {
  if (disabledAt) return 'Disabled';
  if (hasPassword) return 'Active';
  return invitationExpiresAt ? 'Invited' : 'Needs a new link';
};

const createColumns = (formatGrants: GrantFormatter): Column<AccountRow>[] => [
  ['NAME', ({ name }) => name],
  ['GRANTS', (account) => formatGrants(account, account.permissions).join(' ')],
  ['CREATED', ({ createdAt }) => formatTimeAgo(createdAt)],
  [
    'PASSWORD SET',
    ({ hasPassword, passwordSetAt }) => (hasPassword ? formatTimeAgo(passwordSetAt) : 'never'),
  ],
  ['STATUS', formatStatus],
  ['SECOND FACTOR', ({ hasSecondFactor }) => (hasSecondFactor ? 'TOTP' : 'none')],
];

type AccessOptions = GrantOptions & { role?: Role; permission?: string[]; forCluster?: string[] };

const addAccessOptions = (command: Command, grantHelp = ''): Command =>
  command
    .addOption(grantOption(grantHelp))
    .option('--role <role>', 'viewer, operator, admin or owner', parseRole)
    .option(
      '--permission <permission>',
      'permission beyond the role, or all that you have: all; can be repeated',
      collectText,
    )
    .option('--for-cluster <cluster>', 'only for this cluster; can be repeated', collectText);

const resolveAccess = async (
  session: Session,
  options: AccessOptions,
): Promise<Pick<UpdateAccountInput, 'grants' | 'role' | 'permissions' | 'clusters'>> =>
  options.grant
    ? { grants: await resolveGrants(session, options) }
    : {
        role: options.role,
        permissions: await resolvePermissions(session, options.permission),
        clusters: await resolveClusterIds(session, options.forCluster),
      };

const passwordFileOption = [
  '--password-file <file>',
  'file with the password; default: standard input',
] as const;

export const addAccount = (runtime: CliRuntime, program: Command): void => {
  const account = addGroup(program, 'account', 'Manage accounts that sign in with a password');

  addSubcommand<AccessOptions & { output?: string }>(
    runtime,
    account,
    'invite <name>',
    {
      summary: 'Print a link with which a person chooses a password; creates the account if it is new',
      isAction: true,
      examples: [
        'account invite alice --grant operator',
        'account invite alice --reason "forgot the password"',
      ],
    },
    (command) =>
      addAccessOptions(command, '; only for a new account, default viewer').option(
        '-o, --output <file>',
        'write the link to a new file that only you can read',
      ),
    async (session, [name = ''], options) => {
      const { grant, role, permission, forCluster, output } = options;
      checkSecretOutput(session, output);
      const existing = (await fetchAccounts(session)).find((row) => row.name === name.trim().toLowerCase());
      const access =
        existing && !(grant || role || permission || forCluster)
          ? {}
          : await resolveAccess(session, grant ? options : { role: 'VIEWER', ...options });
      const result = await performAction(session, InviteAccountDocument, { name, ...access }, options, {
        secret: true,
      });
      return reportResult(session, result, (_, { link, expiresAt }) =>
        outputSecret(session, link, output, [
          existing
            ? `The account ${existing.name} already exists. The link sets its password.`
            : `Created the account ${name}${grant || role ? '' : ' as a viewer'}.`,
          `Send this link only to ${name}. It works once, until ${formatTimeFor(session.isPretty.err, expiresAt)}.`,
        ]),
      );
    },
  );

  addSubcommand<AccessOptions & { passwordFile?: string }>(
    runtime,
    account,
    'create <name>',
    {
      summary: 'Create an account; asks for the password on a terminal',
      isAction: true,
      examples: [
        'account create alice --role operator',
        "account create dana --grant viewer --grant 'operator:stack=shop-*'",
        'account create bob --for-cluster shop --password-file bob.txt',
      ],
    },
    (command) => addAccessOptions(command).option(...passwordFileOption),
    async (session, [name = ''], options) => {
      const access = await resolveAccess(session, options.grant ? options : { role: 'VIEWER', ...options });
      const password = await readOrPromptPassword(options.passwordFile, `Password for ${name}: `);
      const input = { name, ...access, password };
      return runAction(session, CreateAccountDocument, input, options, () => [name]);
    },
  );

  addSubcommand(
    runtime,
    account,
    'ls',
    { summary: 'List accounts, and who has a second factor', aliases: ['list'], examples: ['account ls'] },
    noOptions,
    async (session) => {
      const accounts = await fetchAccounts(session);
      printList(
        session,
        accounts,
        withCreatorOnTerminal(createColumns(await loadGrantFormatter(session, accounts))),
      );
      return 'succeeded';
    },
  );

  addSubcommand<
    AccessOptions & RevokeAccessOptions & { allClusters?: boolean; disable?: boolean; enable?: boolean }
  >(
    runtime,
    account,
    'update <name>',
    {
      summary: 'Change the grants of an account, or disable it; signs it out',
      isAction: true,
      examples: [
        'account update alice --role admin',
        'account update dana --grant viewer --grant operator:stack=blog',
        'account update bob --disable',
        'account update bob --disable --revoke-access --keep deploy',
      ],
    },
    (command) =>
      addRevokeAccessOptions(
        addAccessOptions(command, '; replaces all grants')
          .option('--all-clusters', 'for all clusters')
          .option('--disable', 'the account can no longer sign in')
          .option('--enable', 'the account can sign in again'),
      ),
    async (session, [name = ''], options) => {
      const { allClusters, disable, enable } = options;
      if (disable && enable) throw usageError('Use --disable or --enable, not both.');
      const access = await resolveAccess(session, options);
      const disabled = disable ? true : enable ? false : undefined;
      const input = { account: name, ...access, allClusters, disabled };
      if (!revokesAccess(options))
        return runAction(session, UpdateAccountDocument, input, options, () => [name]);
      const { grant, role, permission, forCluster } = options;
      const changesMore = grant || role || permission || forCluster || allClusters || enable;
      const update = createAccountChange(
        session,
        UpdateAccountDocument,
        (id) => ({ ...input, account: id }),
        options,
      );
      return runRevokeAccess(session, name, options, {
        keepHolder: !disable,
        before: changesMore ? update : undefined,
      });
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
    'remove-second-factor <name>',
    {
      summary: 'Remove the second factor of another account; signs it out',
      isAction: true,
      examples: ['account remove-second-factor alice --reason "lost her phone"'],
    },
    noOptions,
    (session, [name = ''], options) =>
      runAction(session, RemoveSecondFactorDocument, { account: name }, options, () => [name]),
  );

  addSubcommand<RevokeAccessOptions>(
    runtime,
    account,
    'rm <name>',
    {
      summary: 'Delete an account',
      aliases: ['remove'],
      isAction: true,
      examples: ['account rm alice', 'account rm alice --revoke-access'],
    },
    addRevokeAccessOptions,
    async (session, [name = ''], options) => {
      if (!revokesAccess(options))
        return runAction(session, DeleteAccountDocument, { account: name }, options, () => [name]);
      const after = createAccountChange(session, DeleteAccountDocument, (id) => ({ account: id }), options);
      return runRevokeAccess(session, name, options, { after });
    },
  );
};
