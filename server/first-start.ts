// Gives the operator access: the first key or owner of a new database, sign-in links and password resets.

import * as z from 'zod';
import { fullAccessNotice } from '../shared/allow-presets.ts';
import type { MutationName } from '../shared/generated/mutations.ts';
import { quoteForShell, sh } from '../shared/shell-quote.ts';
import type { Accounts } from './access/accounts.ts';
import { type ApiKeys, firstKey, newKeyId } from './access/api-keys.ts';
import { includesOwner } from './access/grants.ts';
import { formatInvitationLink } from './access/invitations.ts';
import type { Principals } from './access/principals.ts';
import type { Tickets } from './access/tickets.ts';
import { listenLocally } from './api/local-requests.ts';
import { systemActor } from './audit/actor.ts';
import type { AuditDeps } from './audit/deps.ts';
import type { Config } from './config/config.ts';
import { type BackupHistory, backupReportSchema } from './features/admin/backup/history.ts';
import type { BackupSchedule } from './features/admin/backup/schedule.ts';
import type { BackupStatusResponse, OwnerResponse } from './install/local-responses.ts';
import type { OperationResponse, Operations } from './operations/operations.ts';
import { Failure } from './platform/failure.ts';
import { uuidv7 } from './platform/ids.ts';

export type FirstStart = {
  /** The URL of the console. */
  console: string;
  /** The first key, which is shown only this once. */
  key: string;
  /** A single-use link that signs in to the console. */
  link: string;
  /** The pin of the self-signed certificate, or null if clients see another certificate or none. */
  pin: string | null;
};

type Deps = Pick<AuditDeps, 'events' | 'audit' | 'clock' | 'log'> & {
  config: Pick<Config, 'backupRecipient' | 'dataDir' | 'firstKey' | 'sessionHours'>;
  accounts: Accounts;
  principals: Principals;
  backups: BackupSchedule;
  apiKeys: ApiKeys;
  tickets: Tickets;
  operations: Operations;
  backupHistory: BackupHistory;
  consoleUrl: string;
  pin: string | null;
  showFirstStart: (firstStart: FirstStart) => void;
};

/** The first link lasts longer than others, because the operator may not read the server's output at once. */
const firstLinkLifetimeMs = 3_600_000;

const recordKeyCreation = (
  { events, audit }: Deps,
  action: string,
  { id, name }: { id: string; name: string },
) =>
  events.transact((tx, emit) =>
    audit.append(tx, emit, {
      phase: 'OBSERVED',
      action,
      actor: systemActor,
      targets: [{ kind: 'API_KEY', id, name }],
    }),
  );

const createSignInLink = ({ tickets, consoleUrl }: Deps, keyId: string, lifetimeMs?: number): string =>
  `${consoleUrl}/#ticket=${tickets.create(keyId, lifetimeMs).ticket}`;

const ensureFirstKey = async (deps: Deps): Promise<void> => {
  const { apiKeys, accounts, config, consoleUrl, pin, showFirstStart, log } = deps;
  // A server that began with an invited owner has an account, and may never get a key.
  if (apiKeys.list().length > 0 || accounts.list().length > 0) return;
  if (config.firstKey === 'no')
    return log.info({}, 'there is no owner yet; to invite one, run: skep-server install --owner NAME');
  const { key, secret } = await apiKeys.create(newKeyId(), firstKey);
  const link = createSignInLink(deps, key.id, firstLinkLifetimeMs);
  showFirstStart({ console: consoleUrl, key: secret, link, pin });
  await recordKeyCreation(deps, 'firstStart', key);
};

/**
 * The caller can open the data folder, and so has every permission anyway. The link signs in with a
 * new owner key, whose secret is discarded and which expires with the session.
 */
const createOwnerLink = async (deps: Deps): Promise<{ link: string }> => {
  const { apiKeys, config, clock } = deps;
  const expiresAt = new Date(clock.now().getTime() + config.sessionHours * 3_600_000);
  const name = 'skep-server sign-in-link';
  const { key } = await apiKeys.create(newKeyId(), { ...firstKey, name, expiresAt });
  await recordKeyCreation(deps, 'createSignInLink', key);
  return { link: createSignInLink(deps, key.id) };
};

const setPasswordSchema = z.object({ account: z.string(), password: z.string() });
const removeSecondFactorSchema = setPasswordSchema.pick({ account: true });

/** The audit log shows the change as an operation of the server itself. */
const changeAccount = async (
  { operations }: Deps,
  mutation: MutationName,
  input: Record<string, unknown>,
): Promise<OperationResponse> => {
  const requester = { actor: systemActor, requestId: uuidv7(), sourceAddress: null };
  const response = await operations.perform(requester, mutation, input);
  const { state, failure } = response.operation;
  if (state !== 'SUCCEEDED')
    throw new Failure(
      failure?.code ?? 'INTERNAL',
      failure?.message ?? `the account was not changed: ${state}`,
      failure?.hint ?? undefined,
    );
  return response;
};

const resetCredential = async (
  deps: Deps,
  mutation: MutationName,
  input: Record<string, unknown>,
): Promise<object> => ({
  account: (await changeAccount(deps, mutation, input)).operation.targets[0]?.name,
});

const ensureOwnerSchema = z.object({ name: z.string().optional() });
const invitationSchema = z.object({ invitation: z.string(), expiresAt: z.date() });

/** Invites an owner unless one exists. An earlier invitation ends, also one under a mistyped name. */
const ensureOwner = async (
  deps: Deps,
  { name }: z.infer<typeof ensureOwnerSchema>,
): Promise<OwnerResponse> => {
  const { accounts, consoleUrl, pin } = deps;
  const response = { consoleUrl, pin, hasOwner: deps.principals.hasOwner(), invitation: null };
  if (response.hasOwner || name === undefined) return response;
  const { secret } = await changeAccount(deps, 'inviteAccount', { name, role: 'owner' });
  for (const account of accounts.list()) {
    const isUnused = account.createdById === systemActor.id && !account.hasPassword;
    if (isUnused && includesOwner(account.grants) && account.name !== name)
      await changeAccount(deps, 'deleteAccount', { account: account.id });
  }
  const { invitation, expiresAt } = invitationSchema.parse(secret);
  const link = formatInvitationLink(consoleUrl, invitation);
  return { ...response, invitation: { link, expiresAt: expiresAt.toISOString() } };
};

const waitForScheduledBackup = async ({ backups }: Deps): Promise<BackupStatusResponse> => {
  await backups.firstRun;
  const failure = backups.isDue() ? backups.getStatus().failure : null;
  return { folder: backups.folder, failure: failure?.message ?? null };
};

/**
 * Serves the local `skep-server` subcommands, and creates the first key if there is no key.
 * Call this only after the server listens: a start that fails, for example on a port in use, would lose the key.
 * @returns a function that stops serving the subcommands.
 */
export const bootstrapAdmin = async (deps: Deps): Promise<() => void> => {
  const handlers = {
    'sign-in-link': () => createOwnerLink(deps),
    'set-password': (body: unknown) => resetCredential(deps, 'setPassword', setPasswordSchema.parse(body)),
    'remove-second-factor': (body: unknown) =>
      resetCredential(deps, 'removeSecondFactor', removeSecondFactorSchema.parse(body)),
    'ensure-owner': (body: unknown) => ensureOwner(deps, ensureOwnerSchema.parse(body)),
    'wait-for-backup': () => waitForScheduledBackup(deps),
    'record-backup': async (body: unknown) => {
      await deps.backupHistory.recordSuccess(backupReportSchema.parse(body));
      return { recipients: deps.config.backupRecipient ?? [] };
    },
  };
  const stop = await listenLocally(deps.config.dataDir, handlers, deps.log);
  await ensureFirstKey(deps);
  return stop;
};

const formatConnectCommand = (consoleUrl: string, pin: string | null): string => {
  // `skep` adds /graphql only to a URL without a path.
  const server = new URL(consoleUrl).pathname === '/' ? consoleUrl : `${consoleUrl}/graphql`;
  return `skep context create main --server ${quoteForShell(server)}${pin === null ? '' : sh` --pin ${pin}`}`;
};

export const formatFirstStart = ({ console, key, link, pin }: FirstStart): string => `
Skep is running: ${console}
If others reach it at another address, set SKEP_CONSOLE_URL and SKEP_AGENT_URL.

Open the console. This link signs you in once, within an hour:

  ${link}

A new link: skep-server sign-in-link

The admin key, for the command line and scripts, has the role owner and is shown only now:

  ${key}

Connect the command line, on any machine. It asks for the key:

  ${formatConnectCommand(console, pin)}

Then add your hosts. ${fullAccessNotice}

  skep host add --allow full --hosts 3

`;
