// The routes of the OAuth authorization server, with its metadata (RFC 8414) and CORS for frontends.
import type { IncomingMessage } from 'node:http';
import { oauthPaths } from '../../shared/oauth.ts';
import { createAuthorizationCodes } from '../access/oauth/codes.ts';
import { createConsentEndpoint } from '../access/oauth/consent-endpoint.ts';
import { createTokenEndpoints } from '../access/oauth/token-endpoints.ts';
import type { SessionCookie } from '../access/session-cookie.ts';
import type { Config } from '../config/config.ts';
import type { Deps } from '../graphql/context.ts';
import { createEndpoint } from '../platform/endpoint.ts';
import type { Log } from '../platform/log.ts';
import type { RequestHandler } from './listen.ts';
import type { OriginPolicy } from './origins.ts';

const toMetadata = (issuer: string): object => ({
  issuer,
  authorization_endpoint: `${issuer}${oauthPaths.authorize}`,
  token_endpoint: `${issuer}${oauthPaths.token}`,
  revocation_endpoint: `${issuer}${oauthPaths.revoke}`,
  response_types_supported: ['code'],
  response_modes_supported: ['query'],
  grant_types_supported: ['authorization_code'],
  code_challenge_methods_supported: ['S256'],
  token_endpoint_auth_methods_supported: ['none'],
  revocation_endpoint_auth_methods_supported: ['none'],
  authorization_response_iss_parameter_supported: true,
});

/** @param secure whether browsers connect over HTTPS. */
export const createOauthRoutes = ({
  deps,
  config,
  cookie,
  origins,
  secure,
  log,
}: {
  deps: Deps;
  config: Pick<Config, 'consoleUrl' | 'oidc' | 'redirectUrls'>;
  cookie: SessionCookie;
  origins: OriginPolicy;
  secure: boolean;
  log: Log;
}): [path: string, handler: RequestHandler][] => {
  /**
   * Clients refuse an issuer other than the address that they asked. A server without a configured address can have
   * several, so it uses the request's. An OpenID provider returns to one address only.
   */
  const getIssuer = ({ headers: { host = '' } }: IncomingMessage): string =>
    (config.consoleUrl === null && config.oidc === null
      ? URL.parse(`${secure ? 'https' : 'http'}://${host}`)?.origin
      : undefined) ?? deps.consoleUrl();
  const withCors =
    (handler: RequestHandler): RequestHandler =>
    (request, response) => {
      if (!origins.handleCors(request, response)) handler(request, response);
    };
  const codes = createAuthorizationCodes(deps);
  const { token, revoke } = createTokenEndpoints({ ...deps, codes, log });
  const metadata = createEndpoint({ description: 'the OAuth metadata', log }, async (request, response) => {
    // The document is public. A page that is not listed yet thus gets as far as the error that explains why.
    response
      .writeHead(200, { 'content-type': 'application/json', 'access-control-allow-origin': '*' })
      .end(JSON.stringify(toMetadata(getIssuer(request))));
  });
  const consent = createConsentEndpoint({
    sessions: deps.sessions,
    secondFactors: deps.secondFactors,
    codes,
    cookie,
    redirectUrls: config.redirectUrls,
    assertSameOrigin: origins.assertSameOrigin,
    getIssuer,
    log,
  });
  return [
    [oauthPaths.metadata, metadata],
    [oauthPaths.consent, consent],
    [oauthPaths.token, withCors(token)],
    [oauthPaths.revoke, withCors(revoke)],
  ];
};
