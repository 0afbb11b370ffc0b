// Creates all endpoints for clients, which share the same authentication and limits.

import { createInvitationEndpoint } from '../access/invitation-endpoint.ts';
import { createOidcEndpoint } from '../access/oidc-endpoint.ts';
import { resolveClusterIds } from '../access/oidc-groups.ts';
import { createOidcProvider } from '../access/oidc-provider.ts';
import { createPasswordSignIn } from '../access/password-sign-in.ts';
import { createFailedAttemptLimiter } from '../access/rate-limits.ts';
import { createSessionCookie, createSignInCookie, createSignOutCookie } from '../access/session-cookie.ts';
import { createSessionEndpoint } from '../access/session-endpoint.ts';
import type { AuditDeps } from '../audit/deps.ts';
import { createExportEndpoint } from '../audit/export-endpoint.ts';
import { resolveExportFilter } from '../audit/schema/filter.ts';
import { summarizeAuditRecord } from '../audit/schema/summary.ts';
import type { Installation } from '../audit/signing-keys.ts';
import type { Config } from '../config/config.ts';
import {
  createGitWebhookEndpoint,
  gitWebhookPath,
} from '../features/deploy/git/repository/webhook-endpoint.ts';
import { createShellEndpoint } from '../features/inspect/shell/endpoint.ts';
import type { OpenShell } from '../features/inspect/shell/open-shell.ts';
import { createMetricsEndpoint } from '../features/monitoring/metrics/endpoint.ts';
import type { Scrape } from '../features/monitoring/metrics/scrape.ts';
import type { Deps } from '../graphql/context.ts';
import { createAdmit } from './admit-document.ts';
import { createAuthenticate, createCredentialsReader, createEndpointGuard } from './authenticate.ts';
import { createReadDocument } from './document.ts';
import { createHttpEndpoint } from './http.ts';
import type { RequestHandler } from './listen.ts';
import { createSlowReaders, type SlowReaderLimits } from './live/slow-readers.ts';
import { clientSocketLimits, createSocketEndpoint } from './live/websocket.ts';
import { createOauthRoutes } from './oauth-routes.ts';
import { createOriginPolicy } from './origins.ts';
import { createRequestBudget } from './request-budget.ts';
import { schema } from './schema.ts';

/** @param server the id and public key of the installation, which are used to verify an audit export. */
export const createTransports = ({
  deps,
  config,
  audit,
  scrape,
  server,
  openShell,
  slowReaderLimits,
  log,
}: Pick<AuditDeps, 'audit' | 'log'> & {
  deps: Deps;
  config: Config;
  scrape: Scrape;
  server: Installation;
  openShell: OpenShell;
  slowReaderLimits: SlowReaderLimits | undefined;
}) => {
  const { getSourceAddress, clock } = deps;
  const slowReaders = createSlowReaders(slowReaderLimits);
  const secure = config.tls !== null || config.behindProxy;
  const cookie = createSessionCookie(secure);
  const frontendOrigins = config.redirectUrls.map((url) => new URL(url).origin);
  const origins = createOriginPolicy(
    [...config.allowedOrigins, ...frontendOrigins],
    {
      secure,
      origin: config.consoleUrl && new URL(config.consoleUrl).origin,
    },
    { clock, log },
  );
  const transportDeps = {
    deps,
    readCredentials: createCredentialsReader(cookie, origins),
    authenticate: createAuthenticate(deps, {
      attempts: createFailedAttemptLimiter({ max: config.wrongKeysPerMinute }),
      maxFailuresPerMinute: config.wrongKeysPerMinute,
    }),
    readDocument: createReadDocument(schema),
    admit: createAdmit(schema, deps, config),
    budget: createRequestBudget({
      maxBytes: config.requestBudgetMib * 1_048_576,
      waitForOperations: deps.operations.waitForRequest,
      clock,
    }),
    origins,
    slowReaders,
    log,
  };
  const socketEndpoint = createSocketEndpoint({
    ...transportDeps,
    limits: { ...clientSocketLimits, total: config.sockets, perSource: config.socketsPerAddress },
  });
  const requirePermission = createEndpointGuard(
    deps,
    transportDeps.readCredentials,
    transportDeps.authenticate,
  );
  const shellEndpoint = createShellEndpoint({
    // `openShell` checks task:exec once it knows the task, so that one refusal also names what the host lacks.
    admit: requirePermission('cluster:read', 'exec'),
    mayConnect: origins.mayConnect,
    getSourceAddress,
    openShell,
    log,
  });
  const oidc =
    config.oidc &&
    createOidcEndpoint({
      ...deps,
      provider: createOidcProvider(config.oidc.client, { clock, log }),
      rules: config.oidc.rules,
      combinesGroups: config.oidc.combinesGroups,
      clusterIds: (idOrName) => resolveClusterIds(deps.clusters.list(), idOrName),
      hours: config.sessionHours,
      cookie: createSignInCookie(secure),
      signOutCookie: createSignOutCookie(secure),
      sessionCookie: cookie,
      log,
    });
  const providerName = config.oidc?.name ?? null;
  return {
    /** The HTTP handlers by path. Each handles all methods. */
    routes: new Map<string, RequestHandler>([
      ...(oidc
        ? ([
            ['/session/oidc', oidc.start],
            ['/session/callback', oidc.callback],
            ['/session/oidc/end', oidc.end],
          ] as const)
        : []),
      ...createOauthRoutes({ deps, config, cookie, origins, secure, log }),
      ['/graphql', createHttpEndpoint(transportDeps)],
      [gitWebhookPath, createGitWebhookEndpoint({ ...deps, log })],
      [
        '/session',
        createSessionEndpoint({
          ...deps,
          authenticate: transportDeps.authenticate,
          assertSameOrigin: origins.assertSameOrigin,
          log,
          cookie,
          providerName,
          signInWithPassword: createPasswordSignIn({ ...deps, hours: config.sessionHours }),
        }),
      ],
      [
        '/session/invitation',
        createInvitationEndpoint({
          ...deps,
          assertSameOrigin: origins.assertSameOrigin,
          wrongPerMinute: config.wrongKeysPerMinute,
          log,
        }),
      ],
      [
        '/audit/export',
        createExportEndpoint({
          ...deps,
          audit,
          admit: requirePermission('audit:export', 'exportAudit'),
          resolveFilter: (filter, requester, scope) =>
            resolveExportFilter({ ...deps, requester }, filter, scope),
          summarize: (row, requester) =>
            summarizeAuditRecord(row, {
              db: deps.db,
              clusters: deps.clusters,
              state: deps.state,
              principals: deps.principals,
              requester,
            }),
          server,
          log,
        }),
      ],
      [
        '/metrics',
        createMetricsEndpoint({
          scrape: config.metrics ? scrape : null,
          admit: requirePermission('metrics:read', 'readMetrics'),
          log,
        }),
      ],
    ]),
    /** The WebSocket endpoints by path. */
    upgrades: { '/graphql': socketEndpoint.upgrade, '/exec': shellEndpoint.upgrade },
    /** Closes the WebSockets and waits until they are closed. */
    close: (): Promise<void> => {
      slowReaders.stop();
      shellEndpoint.close();
      return socketEndpoint.close();
    },
  };
};
