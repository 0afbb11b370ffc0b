// The OpenID Connect client, using the authorization code flow with PKCE. openid-client validates the
// responses. It is loaded at the first sign-in, so servers without OpenID Connect never load it.
// https://openid.net/specs/openid-connect-core-1_0.html
import type { ClientAuth, Configuration, ServerMetadata } from 'openid-client';
import * as z from 'zod';
import type { Clock } from '../../shared/clock.ts';
import { Failure } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';
import { fetchWithProxy } from '../platform/proxy-fetch.ts';
import { type ClaimedGroups, findClaim, readGroups } from './oidc-claims.ts';
import { describeOidcError } from './oidc-reason.ts';

export type OidcClient = {
  /** The provider's issuer identifier. */
  issuer: string;
  clientId: string;
  /** Null for a public client, which relies on PKCE alone. */
  clientSecret: string | null;
  /** How the secret is sent. Null chooses a method that the provider lists. */
  authMethod: 'client_secret_basic' | 'client_secret_post' | null;
  /** Separated by spaces. */
  scopes: string;
  /** The claim that lists the groups, in the ID token or otherwise in userinfo. */
  groupsClaim: string;
};

/** The values to retain between the start and the end of a sign-in. */
export type OidcChecks = { state: string; nonce: string; verifier: string };
/** The user according to the provider. `groupsClaim` is the claim that the groups were read from. */
export type OidcIdentity = ClaimedGroups & {
  issuer: string;
  subject: string;
  name: string;
  groupsClaim: string;
  /** The names of all claims that the provider sent. */
  claimNames: readonly string[];
};

export type OidcProvider = ReturnType<typeof createOidcProvider>;

const timeoutSeconds = 10;
const clockToleranceSeconds = 30;
/** The provider's metadata is fetched again after this long. */
const metadataTtlMs = 3_600_000;
const maxNameLength = 100;

const nameClaimsSchema = z.object({
  preferred_username: z.string().trim().min(1).optional().catch(undefined),
  email: z.string().trim().min(1).optional().catch(undefined),
  name: z.string().trim().min(1).optional().catch(undefined),
});

const loadLibrary = () => import('openid-client');
type Library = Awaited<ReturnType<typeof loadLibrary>>;

/**
 * The default is the body if the provider supports that, because some misread the header, where the secret is
 * encoded twice. But the provider lists the methods of all its clients, and may allow this client only one.
 */
const chooseAuthMethod = (server: ServerMetadata, configured: OidcClient['authMethod']) =>
  configured ??
  (server.token_endpoint_auth_methods_supported?.includes('client_secret_post')
    ? 'client_secret_post'
    : 'client_secret_basic');

const createClientAuth = (
  { ClientSecretBasic, ClientSecretPost, None }: Library,
  secret: string | null,
  method: OidcClient['authMethod'],
): ClientAuth => {
  if (secret === null) return None();
  const [basic, post] = [ClientSecretBasic(secret), ClientSecretPost(secret)];
  return (server, ...rest) =>
    (chooseAuthMethod(server, method) === 'client_secret_post' ? post : basic)(server, ...rest);
};

/** If the response has a WWW-Authenticate header, the library does not read the error from its body. */
const isClientRefused = (error: unknown): boolean =>
  Object(error).error === 'invalid_client' || Object(error).status === 401;

const providerUnreachable = (): Failure =>
  new Failure(
    'PROVIDER_UNREACHABLE',
    'the OpenID provider does not answer correctly',
    'try again; if it still fails, your administrator finds the reason in the server’s log',
  );
const signInInvalid = (): Failure =>
  new Failure(
    'SIGN_IN_INVALID',
    'the OpenID provider sent an invalid answer',
    'sign in again; if it still fails, your administrator finds the reason in the server’s log',
  );

const networkCodes: ReadonlySet<unknown> = new Set([
  'OAUTH_TIMEOUT',
  'OAUTH_ABORT',
  'OAUTH_RESPONSE_IS_NOT_CONFORM',
  'OAUTH_RESPONSE_IS_NOT_JSON',
]);

export const createOidcProvider = (
  { issuer, clientId, clientSecret, authMethod, scopes, groupsClaim }: OidcClient,
  { clock, log }: { clock: Clock; log: Log },
) => {
  const server = new URL(issuer);
  const logFailure = (error: unknown, message: string): void =>
    log.warn({ reason: describeOidcError(error) }, message);

  const discover = async (): Promise<Configuration> => {
    const library = await loadLibrary();
    const { allowInsecureRequests, clockTolerance, discovery, enableNonRepudiationChecks } = library;
    const found = await discovery(
      server,
      clientId,
      { [clockTolerance]: clockToleranceSeconds },
      createClientAuth(library, clientSecret, authMethod),
      {
        timeout: timeoutSeconds,
        [library.customFetch]: (url, options) =>
          fetchWithProxy(url, options as Parameters<typeof fetchWithProxy>[1]),
        // Verify the ID token's signature even though it came from the provider over TLS.
        execute: [
          enableNonRepudiationChecks,
          ...(server.protocol === 'http:' ? [allowInsecureRequests] : []),
        ],
      },
    );
    // A multi-tenant provider returns a pattern as its issuer.
    const body = found.serverMetadata();
    if (new URL(body.issuer).href !== server.href)
      throw new Error('the provider’s issuer is not SKEP_OIDC_ISSUER', {
        cause: { attribute: 'issuer', expected: server.href, body },
      });
    return found;
  };
  let cached: { found: Promise<Configuration>; until: number } | null = null;
  const getConfiguration = async (): Promise<Configuration> => {
    if (!cached || cached.until <= clock.monotonicMs())
      cached = { found: discover(), until: clock.monotonicMs() + metadataTtlMs };
    const { found } = cached;
    try {
      return await found;
    } catch (error) {
      // The next sign-in retries the discovery.
      if (cached?.found === found) cached = null;
      logFailure(error, 'the OpenID provider could not be asked about itself');
      throw providerUnreachable();
    }
  };

  const exchange = async (
    callbackUrl: URL,
    { state, nonce, verifier }: OidcChecks,
  ): Promise<{ identity: OidcIdentity; idToken: string }> => {
    const config = await getConfiguration();
    const { authorizationCodeGrant, fetchUserInfo } = await loadLibrary();
    const tokens = await authorizationCodeGrant(config, callbackUrl, {
      pkceCodeVerifier: verifier,
      expectedState: state,
      expectedNonce: nonce,
      idTokenExpected: true,
    }).catch((error: unknown) => {
      if (!isClientRefused(error)) throw error;
      const method = clientSecret === null ? 'none' : chooseAuthMethod(config.serverMetadata(), authMethod);
      log.warn(
        { reason: describeOidcError(error), method },
        'the OpenID provider refused the client. Check SKEP_OIDC_CLIENT_ID and SKEP_OIDC_CLIENT_SECRET_FILE, and set SKEP_OIDC_CLIENT_AUTH_METHOD to the method that the client is registered with: client_secret_basic or client_secret_post',
      );
      throw signInInvalid();
    });
    const claims = tokens.claims();
    if (!claims || !tokens.id_token) throw new Error('the ID token is missing');
    const hasUserinfo = config.serverMetadata().userinfo_endpoint !== undefined;
    const needsUserinfo =
      hasUserinfo &&
      (findClaim(claims, groupsClaim) === undefined ||
        Object.values(nameClaimsSchema.parse(claims)).every((name) => name === undefined));
    // The signed ID token takes precedence over userinfo.
    const allClaims: Record<string, unknown> = {
      ...(needsUserinfo ? await fetchUserInfo(config, tokens.access_token, claims.sub) : {}),
      ...claims,
    };
    const { preferred_username, email, name } = nameClaimsSchema.parse(allClaims);
    const identity = {
      issuer: claims.iss,
      subject: claims.sub,
      name: (preferred_username ?? email ?? name ?? claims.sub).slice(0, maxNameLength),
      ...readGroups(allClaims, groupsClaim),
      groupsClaim,
      claimNames: Object.keys(allClaims),
    };
    return { identity, idToken: tokens.id_token };
  };

  return {
    /**
     * @returns the URL to redirect the browser to.
     * @throws Failure PROVIDER_UNREACHABLE
     */
    startSignIn: async (redirectUri: string): Promise<{ url: string; checks: OidcChecks }> => {
      const config = await getConfiguration();
      const library = await loadLibrary();
      const checks = {
        state: library.randomState(),
        nonce: library.randomNonce(),
        verifier: library.randomPKCECodeVerifier(),
      };
      const url = library.buildAuthorizationUrl(config, {
        redirect_uri: redirectUri,
        scope: scopes,
        state: checks.state,
        nonce: checks.nonce,
        code_challenge: await library.calculatePKCECodeChallenge(checks.verifier),
        code_challenge_method: 'S256',
      });
      return { url: url.href, checks };
    },
    /**
     * Returns the URL that signs the browser out at the provider, or null if the provider has none.
     * @param idToken identifies the user, so that the provider does not ask for confirmation. Null if it is
     * no longer known. https://openid.net/specs/openid-connect-rpinitiated-1_0.html
     * @throws Failure PROVIDER_UNREACHABLE
     */
    getSignOutUrl: async (returnUrl: string, idToken: string | null): Promise<string | null> => {
      const config = await getConfiguration();
      if (config.serverMetadata().end_session_endpoint === undefined) return null;
      const { buildEndSessionUrl } = await loadLibrary();
      return buildEndSessionUrl(config, {
        post_logout_redirect_uri: returnUrl,
        ...(idToken === null ? {} : { id_token_hint: idToken }),
      }).href;
    },
    /**
     * @param callbackUrl the URL that the provider redirected the browser to.
     * @throws Failure PROVIDER_UNREACHABLE, SIGN_IN_REFUSED, SIGN_IN_INVALID
     */
    finishSignIn: async (
      callbackUrl: URL,
      checks: OidcChecks,
    ): Promise<{ identity: OidcIdentity; idToken: string }> => {
      try {
        return await exchange(callbackUrl, checks);
      } catch (error) {
        if (error instanceof Failure) throw error;
        logFailure(error, 'a sign-in at the OpenID provider did not come about');
        if (error instanceof Error && 'code' in error) {
          if (error.code === 'OAUTH_AUTHORIZATION_RESPONSE_ERROR')
            throw new Failure(
              'SIGN_IN_REFUSED',
              'the OpenID provider refused the sign-in, or you cancelled it',
              'sign in again, or ask the provider’s administrator',
            );
          if (networkCodes.has(error.code)) throw providerUnreachable();
        }
        throw error instanceof TypeError ? providerUnreachable() : signInInvalid();
      }
    },
  };
};
