// Creates the account with which the user signs in to the example dashboard.
import { randomBytes } from 'node:crypto';
import type { GraphQLRequester } from '../lab/client.ts';

const name = 'demo';

/**
 * With --keep, the account of an earlier demo gets a new password.
 * @throws Error if the server refuses.
 */
export const createDemoAccount = async (
  request: GraphQLRequester,
): Promise<{ name: string; password: string }> => {
  const password = randomBytes(8).toString('hex');
  const { accounts } = await request<{ accounts: { name: string }[] }>('{ accounts { name } }');
  const field = accounts.some((account) => account.name === name)
    ? 'setPassword(input: { account: $name, password: $password })'
    : 'createAccount(input: { name: $name, password: $password, role: OPERATOR, reason: "for the example dashboard" })';
  const { operation } = await request<{ operation: { failure: { message: string } | null } }>(
    `mutation($name: String!, $password: String!) { operation: ${field} { failure { message } } }`,
    { name, password },
  );
  if (operation.failure) throw new Error(`no account for the dashboard: ${operation.failure.message}`);
  return { name, password };
};
