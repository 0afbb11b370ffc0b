// Runs the steps of the OAuth flow at the HTTP level, as a client and the consent page do.
import { createHash, randomBytes } from 'node:crypto';
import type { ServerProcess } from '../../lab/processes.ts';
import { getOrigin } from './console-session.ts';

type Server = Pick<ServerProcess, 'url'>;
type Params = Record<string, string | undefined>;

export type OauthClient = { client_id: string; redirect_uri: string };
export type OauthResponse = { status: number; headers: Headers; body: any };

export const cliClient: OauthClient = {
  client_id: 'skep-cli',
  redirect_uri: 'http://127.0.0.1:50123/callback',
};

/** Leaves out the parameters that are undefined. */
const toSearchParams = (params: Params): URLSearchParams =>
  new URLSearchParams(
    Object.entries(params).filter((entry): entry is [string, string] => entry[1] !== undefined),
  );

const toOauthResponse = async (response: Response): Promise<OauthResponse> => {
  const text = await response.text();
  return { status: response.status, headers: response.headers, body: text === '' ? null : JSON.parse(text) };
};

export const postForm = async (
  server: Server,
  path: string,
  form: Params,
  headers: Record<string, string> = {},
): Promise<OauthResponse> =>
  toOauthResponse(
    await fetch(`${getOrigin(server)}${path}`, { method: 'POST', headers, body: toSearchParams(form) }),
  );

/** @param params replace those of a valid authorization request. */
export const startFlow = (server: Server, client: OauthClient, params: Params = {}) => {
  const verifier = randomBytes(32).toString('base64url');
  const query = toSearchParams({
    response_type: 'code',
    code_challenge_method: 'S256',
    code_challenge: createHash('sha256').update(verifier).digest('base64url'),
    state: 'a state',
    ...client,
    ...params,
  });
  /** @param headers replace those of the consent page; an empty one is omitted. */
  const confirm = async (headers: Record<string, string>, approve = true): Promise<OauthResponse> => {
    const allHeaders = { origin: getOrigin(server), 'content-type': 'application/json', ...headers };
    const response = await fetch(`${getOrigin(server)}/oauth/consent?${query}`, {
      method: 'POST',
      headers: Object.entries(allHeaders).filter(([, value]) => value !== ''),
      body: JSON.stringify({ approve }),
    });
    return toOauthResponse(response);
  };
  return {
    verifier,
    confirm,
    /** @throws Error if the confirmation is refused. */
    getCode: async (cookie: string): Promise<string> => {
      const { body } = await confirm({ cookie });
      const code = URL.parse(body.redirectUrl)?.searchParams.get('code');
      if (!code) throw new Error(`no code: ${JSON.stringify(body)}`);
      return code;
    },
    exchange: (code: string, form: Params = {}): Promise<OauthResponse> =>
      postForm(server, '/oauth/token', {
        grant_type: 'authorization_code',
        code,
        code_verifier: verifier,
        ...client,
        ...form,
      }),
  };
};

/** @throws Error if a step is refused. */
export const requestToken = async (server: Server, cookie: string, client: OauthClient): Promise<string> => {
  const flow = startFlow(server, client);
  const { body } = await flow.exchange(await flow.getCode(cookie));
  if (!body.access_token) throw new Error(`no token: ${JSON.stringify(body)}`);
  return body.access_token;
};
