// All endpoints for callers, with the same authentication and limits.
import { createFailedAttemptLimiter } from '../access/attempts.ts';
import { createOidcEndpoint } from '../access/oidc-endpoint.ts';
import { resolveClusterIds } from '../access/oidc-groups.ts';
import { createOidcProvider } from '../access/oidc-provider.ts';
import { createPasswordSignIn } from '../access/password-sign-in.ts';
import { createSessionCookie, createSignInCookie, createSignOutCookie } from '../access/session-cookie.ts';
import { createSessionEndpoint } from '../access/session-endpoint.ts';
import type { AuditDeps } from '../audit/audited.ts';
import { createExportEndpoint } from '../audit/export-endpoint.ts';
import type { Config } from '../config/config.ts';
import { createMetricsEndpoint } from '../features/metrics/endpoint.ts';
import type { Scrape } from '../features/metrics/scrape.ts';
import { createShellEndpoint } from '../features/shell/endpoint.ts';
import type { OpenShell } from '../features/shell/open-shell.ts';
import type { Deps } from '../graphql/context.ts';
import { createAdmit } from './admit-document.ts';
import { createAdmitRequest, createAuthenticate, createCredentialsOf } from './authenticate.ts';
import { createReadDocument } from './document.ts';
import { createHttp } from './http.ts';
import type { Answer } from './listen.ts';
import { createSlowReaders, type SlowReaderLimits } from './live/slow-readers.ts';
import { callerLimits, createSocketEndpoint } from './live/websocket.ts';
import { createOrigins } from './origins.ts';
import { schema } from './schema.ts';

/** @param server id and key of the installation, to verify an export with. */
export const createTransports = ({
  parts,
  config,
  audit,
  scrape,
  server,
  openShell,
  slowReaderLimits,
  log,
}: Pick<AuditDeps, 'audit' | 'log'> & {
  parts: Deps;
  config: Config;
  scrape: Scrape;
  server: { server: string; generation: string; publicKey: string };
  openShell: OpenShell;
  slowReaderLimits: SlowReaderLimits | undefined;
}) => {
  const { db, events, accounts, checkPassword, users, sessions, denials, auditLogLock, sourceOf, clock } =
    parts;
  const slowReaders = createSlowReaders(slowReaderLimits);
  const secure = config.tls !== null || config.behindProxy;
  const cookie = createSessionCookie(secure);
  const origins = createOrigins(config.allowedOrigins, {
    secure,
    origin: config.consoleUrl && new URL(config.consoleUrl).origin,
  });
  const transport = {
    parts,
    credentialsOf: createCredentialsOf(cookie, origins),
    authenticate: createAuthenticate(parts, {
      attempts: createFailedAttemptLimiter({ max: config.wrongKeysPerMinute }),
      wrongPerMinute: config.wrongKeysPerMinute,
    }),
    read: createReadDocument(schema),
    admit: createAdmit(schema, parts, config),
    origins,
    slowReaders,
    log,
  };
  const sockets = createSocketEndpoint({
    ...transport,
    limits: { ...callerLimits, total: config.sockets, perSource: config.socketsPerAddress },
  });
  const admitTo = createAdmitRequest(parts, transport.credentialsOf, transport.authenticate);
  const shells = createShellEndpoint({
    admit: admitTo('task:exec', 'exec'),
    mayConnect: origins.mayConnect,
    sourceOf,
    openShell,
    log,
  });
  const oidc =
    config.oidc &&
    createOidcEndpoint({
      users,
      sessions,
      denials,
      sourceOf,
      consoleUrl: parts.consoleUrl,
      clock,
      provider: createOidcProvider(config.oidc.client, { clock, log }),
      rules: config.oidc.rules,
      clusterIds: (idOrName) => resolveClusterIds(parts.clusters.list(), idOrName),
      hours: config.sessionHours,
      cookie: createSignInCookie(secure),
      signOutCookie: createSignOutCookie(secure),
      sessionCookie: cookie,
      log,
    });
  const providerName = config.oidc?.name ?? null;
  return {
    /** By path, for all methods. */
    answers: new Map<string, Answer>([
      ...(oidc
        ? ([
            ['/session/oidc', oidc.start],
            ['/session/callback', oidc.callback],
            ['/session/oidc/end', oidc.end],
          ] as const)
        : []),
      ['/graphql', createHttp({ ...transport, development: config.development })],
      [
        '/session',
        createSessionEndpoint({
          sessions,
          accounts,
          sourceOf,
          authenticate: transport.authenticate,
          isSameOrigin: origins.isOwn,
          log,
          cookie,
          providerName,
          signInWithPassword: createPasswordSignIn({
            accounts,
            checkPassword,
            users,
            sessions,
            denials,
            hours: config.sessionHours,
            clock,
          }),
        }),
      ],
      [
        '/audit/export',
        createExportEndpoint({
          db,
          events,
          audit,
          auditLogLock,
          clock,
          admit: admitTo('audit:export', 'exportAudit'),
          server,
          log,
        }),
      ],
      [
        '/metrics',
        createMetricsEndpoint({
          scrape: config.metrics ? scrape : null,
          admit: admitTo('metrics:read', 'readMetrics'),
          log,
        }),
      ],
    ]),
    /** WebSocket endpoints by path. */
    upgrades: { '/graphql': sockets.upgrade, '/exec': shells.upgrade },
    /** Closes the sockets and waits for that. */
    close: (): Promise<void> => {
      slowReaders.stop();
      shells.close();
      return sockets.close();
    },
  };
};
