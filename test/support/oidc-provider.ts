// A real local OpenID provider, built on the oidc-provider package, whose sign-in page requires only a name.
import { generateKeyPairSync } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import Provider, { type Configuration } from 'oidc-provider';
import { reservePort } from '../../lab/processes.ts';

/** The claims about a user, in addition to `sub`. */
export type Account = { preferred_username?: string; name?: string; email?: string; groups?: unknown };

export type RunningProvider = {
  issuer: string;
  /** The accounts by login name. Tests may change them while the provider runs. */
  accounts: Map<string, Account>;
  stop(): Promise<void>;
  /** Restarts the provider at the same address, without any sessions. */
  start(): Promise<void>;
};

const renderLoginPage = (
  uid: string,
): string => `<!doctype html><title>Provider</title><link rel="icon" href="data:,">
<form method="post" action="/interaction/${uid}"><label>Name <input name="login" autofocus></label>
<button name="do" value="enter">Enter</button><button name="do" value="cancel">Cancel</button></form>`;

const readFormBody = async (request: IncomingMessage): Promise<URLSearchParams> => {
  let text = '';
  for await (const chunk of request) text += chunk;
  return new URLSearchParams(text);
};

/**
 * @param secret the client secret, or null for a public client.
 * @param method how the client authenticates.
 * @param isStrict lists both methods but accepts only the client's, and sends groups only for the scope `groups`, as
 * Authelia does.
 */
export const startProvider = async ({
  redirectUri,
  postLogoutUri,
  secret = null,
  method = 'client_secret_basic',
  isStrict = false,
  accounts,
}: {
  redirectUri: string;
  postLogoutUri?: string;
  secret?: string | null;
  method?: 'client_secret_basic' | 'client_secret_post';
  isStrict?: boolean;
  accounts: Record<string, Account>;
}): Promise<RunningProvider> => {
  const port = await reservePort();
  const issuer = `http://127.0.0.1:${port}`;
  const accountsByName = new Map(Object.entries(accounts));
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
  const configuration: Configuration = {
    clients: [
      {
        client_id: 'skep',
        redirect_uris: [redirectUri],
        response_types: ['code'],
        grant_types: ['authorization_code'],
        ...(postLogoutUri === undefined ? {} : { post_logout_redirect_uris: [postLogoutUri] }),
        ...(secret === null
          ? { token_endpoint_auth_method: 'none' as const }
          : { client_secret: secret, token_endpoint_auth_method: method }),
      },
    ],
    ...(secret === null || isStrict ? {} : { clientAuthMethods: [method] }),
    jwks: { keys: [{ ...privateKey.export({ format: 'jwk' }), kid: 'one', use: 'sig', alg: 'RS256' }] },
    // Without explicit lifetimes, oidc-provider prints notices about its defaults.
    ttl: { Interaction: 600, Grant: 600, Session: 600, AccessToken: 600, IdToken: 600 },
    cookies: { keys: ['only for tests'] },
    claims: {
      openid: ['sub'],
      profile: ['name', 'preferred_username', ...(isStrict ? [] : ['groups'])],
      email: ['email'],
      ...(isStrict && { groups: ['groups'] }),
    },
    pkce: { required: () => true },
    features: { devInteractions: { enabled: false } },
    interactions: { url: (_, { uid }) => `/interaction/${uid}` },
    findAccount: (_, sub) => {
      const account = accountsByName.get(sub);
      return account && { accountId: sub, claims: () => ({ sub, ...account }) };
    },
    // Grants every scope, which skips the consent page.
    loadExistingGrant: async ({ oidc: { provider: instance, session, client, params } }) => {
      const grant = new instance.Grant({ accountId: session?.accountId, clientId: client?.clientId });
      grant.addOIDCScope(String(params?.scope));
      await grant.save();
      return grant;
    },
  };

  let server: ReturnType<typeof createServer> | null = null;
  const start = async (): Promise<void> => {
    const provider = new Provider(issuer, configuration);
    const callback = provider.callback();
    const handleInteraction = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
      const { uid } = await provider.interactionDetails(request, response);
      if (request.method === 'GET') {
        response.setHeader('content-type', 'text/html').end(renderLoginPage(uid));
        return;
      }
      const body = await readFormBody(request);
      const accountId = body.get('login') ?? '';
      const isAccepted = body.get('do') !== 'cancel' && accountsByName.has(accountId);
      await provider.interactionFinished(
        request,
        response,
        isAccepted ? { login: { accountId } } : { error: 'access_denied', error_description: 'not let in' },
      );
    };
    const running = createServer((request, response) => {
      // oidc-provider itself accepts a secret in either place.
      const sentMethod = request.headers.authorization ? 'client_secret_basic' : 'client_secret_post';
      if (isStrict && request.url === '/token' && sentMethod !== method)
        response.writeHead(401, { 'content-type': 'application/json' }).end('{"error":"invalid_client"}');
      else if (!request.url?.startsWith('/interaction/')) void callback(request, response);
      else
        handleInteraction(request, response).catch((error: unknown) =>
          response.writeHead(500).end(String(error)),
        );
    });
    server = running;
    await new Promise<void>((resolve) => running.listen(port, '127.0.0.1', resolve));
  };
  await start();
  return {
    issuer,
    accounts: accountsByName,
    start,
    stop: async () => {
      const running = server;
      server = null;
      running?.closeAllConnections();
      await new Promise<void>((resolve) => (running ? running.close(() => resolve()) : resolve()));
    },
  };
};
