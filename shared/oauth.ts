// The values of Skep's OAuth flow that the server, the console and `skep` agree on.

/** The client id of `skep login`. That of a frontend is its origin, so the two cannot collide. */
export const cliClientId = 'skep-cli';

/** With this redirect URI, the page shows the code, and the user pastes it into `skep login`. */
export const pastedCodeRedirectUri = 'urn:ietf:wg:oauth:2.0:oob';

export const tokenPrefix = 'skep_token_';

export const oauthPaths = {
  metadata: '/.well-known/oauth-authorization-server',
  /** A page of the console, which reads and answers the request at `consent`. */
  authorize: '/oauth/authorize',
  consent: '/oauth/consent',
  token: '/oauth/token',
  revoke: '/oauth/revoke',
} as const;

/** The response to GET at `oauthPaths.consent`. */
export type ConsentPrompt = {
  client: string;
  /** Whether the page will show the code instead of redirecting. */
  showsCode: boolean;
  /** Null unless the browser is signed in with a password or OpenID. `expiresAt` is when the token would end. */
  person: { name: string; expiresAt: string } | null;
};

/** The response to POST, and to a GET whose error belongs to the client. `code` is null after a denial. */
export type ConsentResult = { redirectUrl: string } | { code: string | null };
