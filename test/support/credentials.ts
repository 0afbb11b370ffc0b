// Does over HTTP what an invited colleague does in the console: chooses a password and adds a second factor.
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import type { ServerProcess } from '../../lab/processes.ts';
import { getOrigin, requestSession, type SessionResponse, signIn } from './console-session.ts';
import { buildMutationDocument, createPerform } from './perform.ts';

type Server = Pick<ServerProcess, 'url' | 'adminKey'>;

export const password = 'correct horse battery';

/** The codes come from Debian's `oathtool`, so that they do not depend on the library under test. */
export const generateCode = (secret: string, at: Date = new Date()): string =>
  execFileSync('oathtool', ['--totp', '--base32', `--now=@${Math.floor(at.getTime() / 1_000)}`, secret], {
    encoding: 'utf8',
  }).trim();

export const generateSecret = (): string =>
  Array.from({ length: 32 }, () => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'[randomInt(32)]).join('');

export const readInvitation = (link: string): string => new URL(link).hash.replace('#invitation=', '');

/** Without a password, this only describes the invitation. */
export const sendInvitation = (
  server: Server,
  invitation: string,
  newPassword?: string,
): Promise<SessionResponse> =>
  requestSession(server, { path: '/session/invitation', body: { invitation, password: newPassword } });

/** Runs a mutation in a session, and returns its operation, or undefined if the session has ended. */
export const performInSession = async (
  server: Server,
  cookie: string,
  mutation: string,
  input: object,
): Promise<any> => {
  const response = await fetch(server.url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin: getOrigin(server), cookie },
    body: JSON.stringify({ query: buildMutationDocument(mutation), variables: { input } }),
  });
  const result = ((await response.json()) as any).data?.[mutation];
  return result?.operation ? { ...result.operation, payload: result } : result;
};

/** Creates an account with `password`, and signs in with it. */
export const createSignedInAccount = async (
  server: Server,
  name: string,
  role = 'VIEWER',
): Promise<string> => {
  await createPerform(server.url, server.adminKey)('createAccount', { name, password, role });
  return signIn(server, { name, password });
};

/** @returns the secret. Its code for `now` is used up. */
export const addSecondFactor = async (server: Server, cookie: string, now: Date): Promise<string> => {
  const secret = generateSecret();
  const input = { secret, code: generateCode(secret, now), currentPassword: password };
  const operation = await performInSession(server, cookie, 'addSecondFactor', input);
  if (operation?.state !== 'SUCCEEDED') throw new Error(`no second factor: ${JSON.stringify(operation)}`);
  return secret;
};
