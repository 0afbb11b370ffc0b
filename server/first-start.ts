// Ways in for who runs the server: the first key of a new database, and links that sign in to the console.
import * as z from 'zod';
import { shellWord } from '../shared/shell-word.ts';
import { type ApiKeys, firstKey, newKeyId } from './access/api-keys.ts';
import type { Tickets } from './access/tickets.ts';
import { listenLocally } from './api/local-requests.ts';
import { system } from './audit/actor.ts';
import type { Audited } from './audit/audited.ts';
import type { Config } from './config/config.ts';
import type { Operations } from './operations/operations.ts';
import { Failure } from './platform/failure.ts';
import { uuidv7 } from './platform/ids.ts';
import type { Log } from './platform/log.ts';

export type FirstStart = {
  /** Where browsers find the console. */
  console: string;
  /** The admin key, shown here and never again. */
  key: string;
  /** Signs in to the console, once. */
  link: string;
  /** Of the self-signed certificate that callers see; null: they see another one, or none. */
  pin: string | null;
};

type Parts = Pick<Audited, 'events' | 'audit' | 'clock'> & {
  apiKeys: ApiKeys;
  tickets: Tickets;
  consoleUrl: () => string;
};

/** Longer than of other links: who starts a server may read its log later. */
const firstLinkMs = 3_600_000;

const record = ({ events, audit }: Parts, action: string, { id, name }: { id: string; name: string }) =>
  events.transact((tx, emit) =>
    audit.append(tx, emit, {
      phase: 'OBSERVED',
      action,
      actor: system,
      targets: [{ kind: 'API_KEY', id, name }],
    }),
  );

const linkFor = ({ tickets, consoleUrl }: Parts, keyId: string, lifetimeMs?: number): string =>
  `${consoleUrl()}/#ticket=${tickets.create(keyId, lifetimeMs).ticket}`;

/**
 * Makes the first key where there is none. Only once the server listens: a start that fails, such as on a port that is
 * taken, would lose it.
 */
const makeFirstKey = async (
  parts: Parts,
  pin: string | null,
  show: (made: FirstStart) => void,
): Promise<void> => {
  const { apiKeys, consoleUrl } = parts;
  if (apiKeys.list().length > 0) return;
  const { key, secret } = await apiKeys.create(newKeyId(), firstKey);
  show({ console: consoleUrl(), key: secret, link: linkFor(parts, key.id, firstLinkMs), pin });
  await record(parts, 'firstStart', key);
};

/**
 * For who can open the data folder, and so has all rights anyway. The link acts as a key of its own, which nobody has
 * and which ends with the session.
 */
const createServerLink = (parts: Parts, hours: number) => async (): Promise<{ link: string }> => {
  const { apiKeys, clock } = parts;
  const expiresAt = new Date(clock.now().getTime() + hours * 3_600_000);
  const name = 'skep-server sign-in-link';
  const { key } = await apiKeys.create(newKeyId(), { ...firstKey, name, expiresAt });
  await record(parts, 'createSignInLink', key);
  return { link: linkFor(parts, key.id) };
};

const passwordShape = z.object({ account: z.string(), password: z.string() });

/** Sets the password of an account, for who has lost it. On record as an operation of the server's own. */
const createServerPassword =
  (operations: Operations) =>
  async (body: unknown): Promise<object> => {
    const requester = { actor: system, requestId: uuidv7(), sourceAddress: null };
    const { operation } = await operations.perform(requester, 'setPassword', passwordShape.parse(body));
    const { state, failure, targets } = operation;
    if (state !== 'SUCCEEDED')
      throw new Failure(
        failure?.code ?? 'INTERNAL',
        failure?.message ?? `the password was not set: ${state}`,
        failure?.hint ?? undefined,
      );
    return { account: targets[0]?.name };
  };

/** The first key, and the commands that are typed on the server's machine. @returns what ends the latter. */
export const letOperatorIn = async ({
  config,
  pin,
  show,
  log,
  ...parts
}: Parts & {
  operations: Operations;
  config: Pick<Config, 'dataDir' | 'sessionHours'>;
  pin: string | null;
  show: (made: FirstStart) => void;
  log: Log;
}): Promise<() => void> => {
  const requests = {
    'sign-in-link': createServerLink(parts, config.sessionHours),
    'set-password': createServerPassword(parts.operations),
  };
  const stop = await listenLocally(config.dataDir, requests, log);
  await makeFirstKey(parts, pin, show);
  return stop;
};

const connectCommand = (console: string, pin: string | null): string => {
  // `skep` adds /graphql only to a URL without a path.
  const server = new URL(console).pathname === '/' ? console : `${console}/graphql`;
  return `skep context create main --server ${shellWord(server)}${pin === null ? '' : ` --pin ${pin}`}`;
};

export const firstStartText = ({ console, key, link, pin }: FirstStart): string => `
Skep is running: ${console}
If others reach it at another address, set SKEP_CONSOLE_URL and SKEP_AGENT_URL.

Open the console. This link signs you in once, within an hour:

  ${link}

A new link: skep-server sign-in-link

The admin key, for the command line and scripts, is shown only now:

  ${key}

Connect the command line, on any machine. It asks for the key:

  ${connectCommand(console, pin)}

Then add your first host: skep host add

`;
