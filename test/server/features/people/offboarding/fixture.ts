// What the tests of offboarding share: a person who creates credentials, and the checks whether those still work.
import { postGraphQL } from '../../../../../lab/client.ts';
import { createSignedInAccount, performInSession } from '../../../../support/credentials.ts';
import { createPerform } from '../../../../support/perform.ts';
import type { System } from '../../../../support/system.ts';

type Server = Pick<System['server'], 'url' | 'adminKey'>;

export type Act = (mutation: string, input: Record<string, unknown>) => Promise<any>;
export type Key = { id: string; secret: string; perform: Act };

/** Creates an owner's account, and returns a function that acts in its session. */
export const signInAsOwner = async (server: Server, name: string): Promise<Act> => {
  const cookie = await createSignedInAccount(server, name, 'OWNER');
  return (mutation, input) => performInSession(server, cookie, mutation, input);
};

export const createKey = async (
  server: Server,
  act: Act,
  name: string,
  grant: object = { role: 'OWNER' },
): Promise<Key> => {
  const { payload } = await act('createApiKey', { name, ...grant });
  return { id: payload.apiKey.id, secret: payload.key, perform: createPerform(server.url, payload.key) };
};

export const isAccepted = async ({ url }: Server, { secret }: Key): Promise<boolean> =>
  (await postGraphQL(url, secret, '{ viewer { name } }')).body.errors === undefined;
