// GET /session/oidc and GET /session/callback: a person goes to the provider and comes back, with a session or with a
// reason why not, which the sign-in page shows. GET /session/oidc/end: whoever signed out here does so there as well.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '../../shared/clock.ts';
import type { Requester } from '../audit/actor.ts';
import { anonymous, type Denials } from '../audit/denials.ts';
import { createEndpoint, type Endpoint } from '../platform/endpoint.ts';
import { Failure, toFailureInfo } from '../platform/failure.ts';
import { uuidv7 } from '../platform/ids.ts';
import type { Log } from '../platform/log.ts';
import { createTake, sourceKey } from './attempts.ts';
import { actorOf } from './holders.ts';
import { type GroupRule, rightsOfGroups } from './oidc-groups.ts';
import type { Checks, Identity, Provider } from './oidc-provider.ts';
import { createOneTimeSecrets } from './one-time-secrets.ts';
import { type Person, type Persons, personId } from './persons.ts';
import { haveSameRights } from './rights.ts';
import type { SessionCookie } from './session-cookie.ts';
import type { Sessions } from './sessions.ts';

/** Time to find a password and a second factor at the provider. */
const signInSeconds = 600;
/** A sign-in that is not back from the provider. `returnTo`: path of the console to go on to. */
type BegunSignIn = { checks: Checks; redirectUri: string; returnTo: string };

/** As many as Microsoft Entra ID puts into a token. */
const maxLoggedGroups = 200;

/** From one address. */
export const signInStartsPerMinute = 60;

/** A path of the console, and nothing else that an address could be read as: never another site. */
export const safeReturn = (asked: string | null): string => {
  const here = 'http://console.invalid';
  const url = asked?.startsWith('/') ? URL.parse(asked, here) : null;
  // As it is read by the browser that is sent there: /.//host is //host.
  const isOurs =
    url?.origin === here && !/^\/([/\\]|(session|graphql|audit\/export|agent)(\/|$))/.test(url.pathname);
  return isOurs && url ? `${url.pathname}${url.search}` : '/';
};

type Deps = {
  provider: Provider;
  rules: readonly GroupRule[];
  clusterIds: (idOrName: string) => readonly string[];
  persons: Persons;
  sessions: Sessions;
  denials: Denials;
  sourceOf: (request: IncomingMessage) => string | null;
  /** How long a session lasts. */
  hours: number;
  clock: Clock;
};

/** Who came back from the provider, with a session. @throws Failure NO_GROUP_FITS, AUDIT_UNAVAILABLE, RATE_LIMITED */
const createEnter = ({ rules, clusterIds, persons, sessions, denials, hours, clock }: Deps, log: Log) => {
  const requesterOf = (person: Person, sourceAddress: string | null): Requester => ({
    actor: actorOf(person),
    requestId: uuidv7(),
    sourceAddress,
  });
  return async ({ issuer, subject, name, groups, groupsClaim }: Identity, sourceAddress: string | null) => {
    const id = personId(issuer, subject);
    const rights = rightsOfGroups(rules, groups, clusterIds);
    const open = sessions.list().filter(({ holderId }) => holderId === id);
    if (!rights) {
      log.warn(
        { user: name, claim: groupsClaim, groups: groups.slice(0, maxLoggedGroups) },
        groups.length === 0
          ? 'sign-in refused: the provider sent no groups. Configure it to list them in this claim'
          : 'sign-in refused: no group of this user has an entry in SKEP_OIDC_GROUPS. Write the group there as it is shown here',
      );
      // What it may do it may by groups of before.
      if (persons.isValid(id)) await persons.end(id);
      const actor = { kind: 'PERSON', id, name } as const;
      for (const each of open) await sessions.signOut(each, { actor, requestId: uuidv7(), sourceAddress });
      const failure = new Failure(
        'NO_GROUP_FITS',
        'none of your groups has rights here',
        'ask your administrator, then sign in again',
      );
      await denials.denied({ action: 'signIn', actor, failure, requestId: uuidv7(), sourceAddress });
      throw failure;
    }
    const expiresAt = new Date(clock.now().getTime() + hours * 3_600_000);
    const person: Person = { kind: 'PERSON', id, issuer, subject, name, ...rights, expiresAt, endedAt: null };
    const requester = requesterOf(person, sourceAddress);
    const before = persons.find(id);
    // What is open was opened with other rights, and what is told there is told by those.
    if (before && !haveSameRights(before, person))
      for (const each of open) await sessions.signOut(each, requester);
    return sessions.signIn(person, requester, 'OIDC', {
      input: { issuer, subject, ...rights },
      write: (tx) => persons.write(tx, person),
    });
  };
};

export type OidcEndpoint = Record<'start' | 'callback' | 'end', Endpoint>;

/** @param consoleUrl where the browser finds the server, without a slash at its end. */
export const createOidcEndpoint = ({
  cookie,
  signOutCookie,
  sessionCookie,
  consoleUrl,
  log,
  ...parts
}: Deps & {
  cookie: SessionCookie;
  signOutCookie: SessionCookie;
  sessionCookie: SessionCookie;
  consoleUrl: () => string;
  log: Log;
}): OidcEndpoint => {
  const { provider, denials, sourceOf, clock } = parts;
  const begunSignIns = createOneTimeSecrets<BegunSignIn>(signInSeconds);
  /** For signing out at the provider: without the ID token it asks whether that is meant. */
  const idTokens = createOneTimeSecrets<{ idToken: string }>();
  const enter = createEnter(parts, log);
  const take = createTake({
    most: signInStartsPerMinute,
    seconds: 60,
    what: 'too many sign-ins from this address',
  });

  const start = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    await take(sourceKey(sourceOf(request)));
    const asked = new URL(request.url ?? '/', 'http://localhost').searchParams.get('return');
    const redirectUri = `${consoleUrl()}/session/callback`;
    const { url, checks } = await provider.begin(redirectUri);
    const secret = begunSignIns.keep({ checks, redirectUri, returnTo: safeReturn(asked) });
    response.writeHead(303, { location: url, 'set-cookie': cookie.set(secret, signInSeconds) }).end();
  };

  const callback = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { search, searchParams } = new URL(request.url ?? '/', 'http://localhost');
    const begun = begunSignIns.take(
      cookie.in(request.headers.cookie),
      // Another page can send a browser here with a state of its own: that must not end what was begun.
      ({ checks }) => checks.state === searchParams.get('state'),
    );
    if (!begun)
      throw new Failure(
        'SIGN_IN_EXPIRED',
        'this sign-in took too long or began in another browser',
        'sign in again within ten minutes, in one window',
      );
    const { identity, idToken } = await provider.finish(
      new URL(`${begun.redirectUri}${search}`),
      begun.checks,
    );
    const { session, secret } = await enter(identity, sourceOf(request));
    const seconds = Math.floor((session.expiresAt.getTime() - clock.now().getTime()) / 1_000);
    response
      .writeHead(303, {
        location: begun.returnTo,
        'set-cookie': [
          sessionCookie.set(secret, seconds),
          cookie.clear(),
          signOutCookie.set(idTokens.keep({ idToken }), seconds),
        ],
      })
      .end();
  };

  const end = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const known = idTokens.take(signOutCookie.in(request.headers.cookie));
    const location = (await provider.end(`${consoleUrl()}/`, known?.idToken ?? null)) ?? '/';
    response.writeHead(303, { location, 'set-cookie': signOutCookie.clear() }).end();
  };

  /** The page has words for each code; a text in an address would be whatever somebody else wrote there. */
  const refuse = (request: IncomingMessage, response: ServerResponse, error: unknown): void => {
    if (error instanceof Failure && error.code === 'SIGN_IN_INVALID')
      denials.note({
        action: 'signIn',
        actor: anonymous,
        failure: error,
        requestId: uuidv7(),
        sourceAddress: sourceOf(request),
      });
    response.writeHead(303, { location: `/#sign-in=${toFailureInfo(error).code}` }).end();
  };

  const answering = (answer: typeof start): Endpoint =>
    createEndpoint({ description: 'a sign-in', sendError: refuse, log }, answer);
  return { start: answering(start), callback: answering(callback), end: answering(end) };
};
