// Creates the accounts of the demo, and signs in with one.
import { randomBytes } from 'node:crypto';
import { createRequester, type GraphQLRequester } from '../lab/client.ts';

type Credentials = { name: string; password: string };

/**
 * With --keep, the account of an earlier demo gets a new password.
 * @throws Error if the server refuses.
 */
export const createDemoAccount = async (
  request: GraphQLRequester,
  name: string,
  reason: string,
): Promise<Credentials> => {
  const password = randomBytes(8).toString('hex');
  const { accounts } = await request<{ accounts: { name: string }[] }>('{ accounts { name } }');
  const field = accounts.some((account) => account.name === name)
    ? 'setPassword(input: { account: $name, password: $password, reason: $reason })'
    : 'createAccount(input: { name: $name, password: $password, role: OPERATOR, reason: $reason })';
  const { operation } = await request<{ operation: { failure: { message: string } | null } }>(
    `mutation($name: String!, $password: String!, $reason: String) { operation: ${field} { failure { message } } }`,
    { name, password, reason },
  );
  if (operation.failure) throw new Error(`cannot create the account ${name}: ${operation.failure.message}`);
  return { name, password };
};

/** Signs in as the console does, so that the audit log names the user. */
export const signIn = async (url: string, credentials: Credentials): Promise<GraphQLRequester> => {
  const { origin } = new URL(url);
  const { status, headers } = await fetch(`${origin}/session`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin },
    body: JSON.stringify(credentials),
  });
  const cookie = headers.get('set-cookie')?.split(';')[0];
  if (status !== 200 || !cookie) throw new Error(`${credentials.name} cannot sign in (status ${status})`);
  return createRequester(() => url, { cookie });
};
