// The requests of `skep login` and `skep logout` to the server's OAuth endpoints, with the context's pins and proxy.
import { SkepUnreachable } from '../../client/errors.ts';
import { describeProxyResponse } from '../../client/request.ts';
import { cliClientId, oauthPaths } from '../../shared/oauth.ts';
import { CliError } from '../cli-error.ts';
import { printError } from '../output/report-error.ts';
import type { Settings } from '../settings.ts';
import { createTransport } from '../transport.ts';

const timeoutMs = 30_000;

export type ServerMetadata = { issuer: string; authorizationEndpoint: string };

type OauthResponse = { status: number; body: Record<string, unknown> };

const parseBody = (text: string): Record<string, unknown> => {
  try {
    return Object(JSON.parse(text));
  } catch {
    // A proxy or an earlier release responds with a page. The caller reports the status.
    return {};
  }
};

const isWebUrl = (value: unknown): value is string =>
  typeof value === 'string' && /^https?:\/\//.test(value) && URL.canParse(value);

const toRefusal = ({ status, body }: OauthResponse, action: string, hint: string): CliError =>
  new CliError(
    status < 500 ? 'denied' : 'failed',
    'LOGIN_FAILED',
    `The server did not ${action}: ${body.error_description ?? `HTTP status ${status}`}.`,
    hint,
  );

export const createOauthClient = (target: Pick<Settings, 'url' | 'pins'>, signal: AbortSignal) => {
  const { fetch, activeUrl } = createTransport(target, printError);

  /** Tries the servers in turn, because a standby redirects or responds with 503. Without a form, it sends GET. */
  const send = async (path: string, form?: Record<string, string>): Promise<OauthResponse> => {
    let failure: unknown;
    for (const server of target.url.split(',')) {
      // A proxy may serve Skep below a path.
      const url = new URL(`.${path}`, server.replace(/\/$/, '')).href;
      try {
        const response = await fetch(url, {
          method: form ? 'POST' : 'GET',
          headers: form ? { 'content-type': 'application/x-www-form-urlencoded' } : {},
          body: String(new URLSearchParams(form)),
          signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
        });
        const { status } = response;
        const body = parseBody(await response.text());
        const cause =
          status === 307
            ? `${new URL(url).origin} is a standby server, or a proxy that redirects`
            : describeProxyResponse(new URL('/', url), status);
        if (cause === null) return { status, body };
        failure = new SkepUnreachable(`${cause} (HTTP status ${status})`, { status });
      } catch (cause) {
        signal.throwIfAborted();
        failure = new SkepUnreachable(`${new URL(url).origin} does not answer`, { cause });
      }
    }
    throw failure;
  };

  return {
    /** @throws CliError LOGIN_FAILED, or SkepUnreachable */
    discover: async (): Promise<ServerMetadata> => {
      const { status, body } = await send(oauthPaths.metadata);
      const { issuer, authorization_endpoint: authorizationEndpoint } = body;
      if (isWebUrl(issuer) && isWebUrl(authorizationEndpoint)) return { issuer, authorizationEndpoint };
      throw new CliError(
        'failed',
        'LOGIN_FAILED',
        `${new URL(activeUrl()).origin} does not support skep login (HTTP status ${status}).`,
        `Check the address, and that a proxy forwards ${oauthPaths.metadata}. With Skep 0.4.0 or earlier, use a key: skep context create --help. For an image registry: skep registry login`,
      );
    },
    /**
     * The metadata has the address for browsers, for which the pins may not hold, so the code goes to the known one.
     * @throws CliError LOGIN_FAILED, or SkepUnreachable
     */
    exchangeCode: async (
      code: string,
      verifier: string,
      redirectUri: string,
    ): Promise<{ token: string; expiresAt: Date }> => {
      const response = await send(oauthPaths.token, {
        grant_type: 'authorization_code',
        client_id: cliClientId,
        redirect_uri: redirectUri,
        code,
        code_verifier: verifier,
      });
      const { access_token: token, expires_in: seconds } = response.body;
      if (typeof token !== 'string')
        throw toRefusal(response, 'accept the code', 'Run the command again, and use the new link');
      return { token, expiresAt: new Date(Date.now() + Number(seconds) * 1_000) };
    },
    /** @throws CliError LOGIN_FAILED, or SkepUnreachable */
    revokeToken: async (token: string): Promise<void> => {
      const response = await send(oauthPaths.revoke, { client_id: cliClientId, token });
      if (response.status !== 200) throw toRefusal(response, 'end the session', 'Try again');
    },
  };
};
