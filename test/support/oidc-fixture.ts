// A server and a real OpenID provider that are configured for each other, and requests as a signed-in user.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRequester, type GraphQLRequester } from '../../lab/client.ts';
import { reservePort, type ServerProcess, startServer } from '../../lab/processes.ts';
import { send } from '../server/api/raw.ts';
import { getOrigin } from './console-session.ts';
import { signInWithOidc } from './oidc-browser.ts';
import { type Account, type RunningProvider, startProvider } from './oidc-provider.ts';
import { buildMutationDocument, type PerformResult } from './perform.ts';

/** A user who is authenticated by a session cookie. */
export type SignedInUser = {
  cookie: string;
  /**
   * @returns the data.
   * @throws Error with the error codes.
   */
  graphql(query: string, variables?: object): Promise<Record<string, any>>;
  /**
   * @returns the error codes.
   * @throws Error if the request succeeds.
   */
  expectRefusal(query: string, variables?: object): Promise<(string | undefined)[]>;
  perform(mutation: string, input: Record<string, unknown>): Promise<PerformResult>;
};

type Server = Pick<ServerProcess, 'url' | 'adminKey'>;

export const createUserFromCookie = (server: Server, cookie: string): SignedInUser => {
  const post = (query: string, variables: object = {}) =>
    send(server, {
      key: null,
      body: JSON.stringify({ query, variables }),
      headers: { cookie, origin: getOrigin(server) },
    });
  const graphql: SignedInUser['graphql'] = async (query, variables) => {
    const { data, codes, text } = await post(query, variables);
    if (codes.length > 0 || !data) throw new Error(`${codes.join(', ')}: ${text}`);
    return data;
  };
  return {
    cookie,
    graphql,
    expectRefusal: async (query, variables) => {
      const { codes, text } = await post(query, variables);
      if (codes.length === 0) throw new Error(`it was answered: ${text}`);
      return codes;
    },
    perform: async (mutation, input) => {
      const result = (await graphql(buildMutationDocument(mutation), { input }))[mutation];
      const { operation, ...payload } = 'operation' in result ? result : { operation: result };
      return { ...operation, payload };
    },
  };
};

/** @throws Error if the sign-in is refused. */
export const signInAsUser = async (server: Server, login: string): Promise<SignedInUser> => {
  const { cookie, code, location } = await signInWithOidc(server, login);
  if (cookie === null) throw new Error(`${login} is not let in: ${code} ${location}`);
  return createUserFromCookie(server, cookie);
};

export const clientSecret = 'a-secret-of-the-client-in-a-file';

export const writeOidcSettings = (dir: string, issuer: string, rules: string): NodeJS.ProcessEnv => {
  writeFileSync(join(dir, 'groups.yaml'), rules);
  writeFileSync(join(dir, 'client-secret'), `${clientSecret}\n`);
  return {
    SKEP_OIDC_ISSUER: issuer,
    SKEP_OIDC_CLIENT_ID: 'skep',
    SKEP_OIDC_CLIENT_SECRET_FILE: join(dir, 'client-secret'),
    SKEP_OIDC_GROUPS: join(dir, 'groups.yaml'),
    SKEP_OIDC_NAME: 'Example',
  };
};

export type OidcFixture = {
  dir: string;
  server: ServerProcess;
  provider: RunningProvider;
  /** Sends a request as the first admin. */
  graphql: GraphQLRequester;
  stop(): Promise<void>;
};

export const startOidcFixture = async ({
  rules,
  accounts,
  env = {},
  method = 'client_secret_basic',
  isStrict = false,
}: {
  rules: string;
  accounts: Record<string, Account>;
  env?: NodeJS.ProcessEnv;
  method?: 'client_secret_basic' | 'client_secret_post';
  isStrict?: boolean;
}): Promise<OidcFixture> => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const port = await reservePort();
  const provider = await startProvider({
    redirectUri: `http://127.0.0.1:${port}/session/callback`,
    secret: clientSecret,
    method,
    isStrict,
    accounts,
  });
  const settings = writeOidcSettings(dir, provider.issuer, rules);
  const server = await startServer({ dir, port, env: { SKEP_LOG_LEVEL: 'debug', ...settings, ...env } });
  return {
    dir,
    server,
    provider,
    graphql: createRequester(() => server.url, server.adminKey),
    stop: async () => {
      await server.stop();
      await provider.stop();
      rmSync(dir, { recursive: true, force: true });
    },
  };
};
