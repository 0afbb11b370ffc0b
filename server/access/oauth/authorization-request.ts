// Validates an authorization request (RFC 6749, section 4.1.1, and RFC 7636), and builds the redirect that answers it.
import { cliClientId, pastedCodeRedirectUri } from '../../../shared/oauth.ts';
import { Failure } from '../../platform/failure.ts';
import { isRegisteredRedirect, readClientId } from './clients.ts';

export type AuthorizationRequest = {
  client: string;
  redirectUri: string;
  state: string | null;
  codeChallenge: string;
  /** Set if the request is invalid in a way that is reported to the client (RFC 6749, section 4.1.2.1). */
  error: { error: string; error_description: string } | null;
};

/** A SHA-256 in base64url. */
const challengePattern = /^[\w-]{43}$/;

export const hasRepeatedParameter = (params: URLSearchParams): boolean =>
  new Set(params.keys()).size < params.size;

const findError = (params: URLSearchParams): AuthorizationRequest['error'] => {
  if (params.get('response_type') !== 'code')
    return { error: 'unsupported_response_type', error_description: 'response_type must be code' };
  if (params.get('code_challenge_method') !== 'S256')
    return {
      error: 'invalid_request',
      error_description: 'PKCE with code_challenge_method=S256 is required',
    };
  if (!challengePattern.test(params.get('code_challenge') ?? ''))
    return {
      error: 'invalid_request',
      error_description: 'code_challenge must be the SHA-256 of the verifier, in base64url without padding',
    };
  return null;
};

/**
 * The messages quote nothing from the request, because anyone can write a link to the page that shows them.
 * @throws Failure BAD_USER_INPUT if the browser must not be redirected.
 */
export const parseAuthorizationRequest = (
  params: URLSearchParams,
  redirectUrls: readonly string[],
): AuthorizationRequest => {
  if (hasRepeatedParameter(params))
    throw new Failure('BAD_USER_INPUT', 'the sign-in request repeats a parameter', 'send each one once');
  const client = readClientId(params);
  const redirectUri = params.get('redirect_uri') ?? '';
  if (!isRegisteredRedirect(redirectUrls, client, redirectUri)) {
    const origin = URL.parse(redirectUri)?.origin ?? '';
    if (client !== cliClientId && isRegisteredRedirect(redirectUrls, origin, redirectUri))
      throw new Failure(
        'BAD_USER_INPUT',
        'client_id does not belong to this redirect URL',
        `use the origin of the frontend as its client_id: ${origin}`,
      );
    throw new Failure(
      'BAD_USER_INPUT',
      'the redirect URL of this sign-in request is not allowed',
      'if the frontend is yours, add its exact redirect_uri to SKEP_REDIRECT_URLS, and restart the server',
    );
  }
  const error = findError(params);
  if (error && redirectUri === pastedCodeRedirectUri)
    throw new Failure('BAD_USER_INPUT', error.error_description, 'copy the whole link from the terminal');
  const codeChallenge = params.get('code_challenge') ?? '';
  return { client, redirectUri, state: params.get('state'), codeChallenge, error };
};

/** `iss` lets a client with several servers tell which one responded (RFC 9207). */
export const toRedirectUrl = (
  { redirectUri, state }: AuthorizationRequest,
  issuer: string,
  result: Readonly<Record<string, string>>,
): string => {
  const url = new URL(redirectUri);
  for (const [name, value] of Object.entries({ ...result, ...(state !== null && { state }), iss: issuer }))
    url.searchParams.append(name, value);
  return url.href;
};
