// Authorization codes: one-time secrets that a client exchanges for a token, together with its PKCE verifier.
import { hash } from 'node:crypto';
import type { Clock } from '../../../shared/clock.ts';
import { Failure } from '../../platform/failure.ts';
import { uuidv7 } from '../../platform/ids.ts';
import { createOneTimeSecrets } from '../one-time-secrets.ts';
import { type Principals, toActor } from '../principals.ts';
import type { Session, Sessions } from '../sessions.ts';
import type { AuthorizationRequest } from './authorization-request.ts';

/** This is long enough to paste a code into a terminal. RFC 6749 recommends at most ten minutes. */
const codeSeconds = 300;

/** RFC 7636, section 4.1. */
const verifierPattern = /^[\w.~-]{43,128}$/;

type IssuedCode = Pick<AuthorizationRequest, 'client' | 'redirectUri' | 'codeChallenge'> & {
  /** The cookie session that confirmed the client. */
  sessionId: string;
  expiresAt: Date;
  isUsed: boolean;
  tokenSessionId: string | null;
};

type CodeExchange = { code: string; verifier: string; client: string; redirectUri: string };

export type AuthorizationCodes = ReturnType<typeof createAuthorizationCodes>;

const invalidGrant = (message: string): Failure => new Failure('UNAUTHENTICATED', message, 'sign in again');

export const createAuthorizationCodes = ({
  sessions,
  principals,
  clock,
}: {
  sessions: Sessions;
  principals: Principals;
  clock: Clock;
}) => {
  const codes = createOneTimeSecrets<IssuedCode>(codeSeconds);
  return {
    issue: ({ client, redirectUri, codeChallenge }: AuthorizationRequest, { id }: Session): string =>
      codes.store({
        client,
        redirectUri,
        codeChallenge,
        sessionId: id,
        expiresAt: new Date(clock.now().getTime() + codeSeconds * 1_000),
        isUsed: false,
        tokenSessionId: null,
      }),
    /**
     * A code has one attempt, whether or not that succeeds.
     * @throws Failure UNAUTHENTICATED, AUDIT_UNAVAILABLE, RATE_LIMITED
     */
    exchange: async (
      { code, verifier, client, redirectUri }: CodeExchange,
      sourceAddress: string | null,
    ): Promise<{ session: Session; secret: string }> => {
      const issued = codes.peek(code);
      if (!issued || issued.expiresAt <= clock.now())
        throw invalidGrant('the code is unknown or has expired');
      const hasVerifier =
        verifierPattern.test(verifier) && hash('sha256', verifier, 'base64url') === issued.codeChallenge;
      if (issued.isUsed) {
        // One of the two callers has stolen the code (RFC 6749, section 4.1.2). Without the verifier, a code from
        // a browser's history must not be enough to sign its person out.
        const token = hasVerifier ? sessions.find(issued.tokenSessionId ?? '') : null;
        if (token) await sessions.revokeToken(token, sourceAddress);
        throw invalidGrant('the code was already used');
      }
      issued.isUsed = true;
      if (client !== issued.client || redirectUri !== issued.redirectUri)
        throw invalidGrant('client_id and redirect_uri must be those of the authorization request');
      if (!hasVerifier)
        throw invalidGrant('the code belongs to another sign-in, or its code_verifier is missing');
      const person = principals.use(sessions.find(issued.sessionId)?.holderId ?? '');
      if (!person) throw invalidGrant('the session that confirmed the client has ended');
      const requester = { actor: { ...toActor(person), client }, requestId: uuidv7(), sourceAddress };
      const token = await sessions.signIn(person, requester, 'OAUTH');
      issued.tokenSessionId = token.session.id;
      if (sessions.find(issued.sessionId)) return token;
      // The person was signed out everywhere while the token was being stored.
      await sessions.signOut(token.session, requester);
      throw invalidGrant('the session that confirmed the client has ended');
    },
  };
};
