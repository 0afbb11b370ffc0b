// The sign-in cookies. The session cookie is never sent on cross-site requests, while that of a pending
// OpenID sign-in is sent when the browser returns from the provider. Scripts can read neither.
// https://datatracker.ietf.org/doc/html/draft-ietf-httpbis-rfc6265bis

export type SessionCookie = ReturnType<typeof createCookie>;

/**
 * @param secure browsers reach the server over TLS. The cookie is then restricted to TLS and to this exact
 * host.
 */
const createCookie = (plainName: string, sameSite: 'Strict' | 'Lax', secure: boolean) => {
  const name = secure ? `__Host-${plainName}` : plainName;
  const prefix = `${name}=`;
  const serialize = (value: string, seconds: number): string =>
    `${prefix}${value}; Path=/; Max-Age=${seconds}; HttpOnly; SameSite=${sameSite}${secure ? '; Secure' : ''}`;
  return {
    /** Returns the secret from a request's Cookie header, or null. */
    read: (header: string | undefined): string | null => {
      if (!header?.includes(prefix)) return null;
      const match = header
        .split(';')
        .map((pair) => pair.trim())
        .find((pair) => pair.startsWith(prefix));
      return match?.slice(prefix.length) || null;
    },
    /** Returns a Set-Cookie value. */
    set: serialize,
    /** Returns a Set-Cookie value that deletes the cookie. */
    clear: (): string => serialize('', 0),
  };
};

export const createSessionCookie = (secure: boolean): SessionCookie =>
  createCookie('skep_session', 'Strict', secure);

/** Binds a sign-in at a provider to the browser that started it. */
export const createSignInCookie = (secure: boolean): SessionCookie =>
  createCookie('skep_signin', 'Lax', secure);

/** Allows a user who signed in at the provider to sign out there too. */
export const createSignOutCookie = (secure: boolean): SessionCookie =>
  createCookie('skep_signout', 'Strict', secure);
