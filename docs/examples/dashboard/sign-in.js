// Signs the user in with OAuth's authorization code flow and PKCE. The token lasts as long as the browser tab.
import { serverUrl } from './config.js';

// SKEP_REDIRECT_URLS must list this URL.
const redirectUri = `${location.origin}${location.pathname}`;
const client = { client_id: location.origin, redirect_uri: redirectUri };

const toBase64Url = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes)))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');
const createSecret = () => toBase64Url(crypto.getRandomValues(new Uint8Array(32)));
const postForm = (path, fields) =>
  fetch(`${serverUrl}${path}`, { method: 'POST', body: new URLSearchParams(fields) });

export async function signIn() {
  const [verifier, state] = [createSecret(), createSecret()];
  sessionStorage.setItem('sign-in', JSON.stringify({ verifier, state }));
  const challenge = toBase64Url(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(verifier)));
  const query = {
    ...client,
    response_type: 'code',
    state,
    code_challenge: challenge,
    code_challenge_method: 'S256',
  };
  location.assign(`${serverUrl}/oauth/authorize?${new URLSearchParams(query)}`);
}

/** Returns the token, or null if nobody is signed in. Finishes the sign-in if Skep has just redirected here. */
export async function getToken() {
  const query = new URLSearchParams(location.search);
  if (!query.has('state')) return sessionStorage.getItem('token');
  const { verifier, state } = JSON.parse(sessionStorage.getItem('sign-in') ?? '{}');
  sessionStorage.removeItem('sign-in');
  history.replaceState(null, '', redirectUri);
  if (query.get('state') !== state || !query.has('code')) throw new Error('The sign-in was not completed.');
  const grant = { grant_type: 'authorization_code', code: query.get('code'), code_verifier: verifier };
  const response = await (await postForm('/oauth/token', { ...client, ...grant })).json();
  if (response.error) throw new Error(response.error_description);
  sessionStorage.setItem('token', response.access_token);
  return response.access_token;
}

export async function signOut(token) {
  sessionStorage.removeItem('token');
  await postForm('/oauth/revoke', { token }).finally(() => location.reload());
}
