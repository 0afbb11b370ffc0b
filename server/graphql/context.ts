// The context that every resolver receives: the caller and the server's dependencies.

import type { IncomingMessage } from 'node:http';
import type { OperationTypeNode } from 'graphql';
import type { Access } from '../access/open.ts';
import type { Principal } from '../access/principals.ts';
import type { Requester } from '../audit/actor.ts';
import type { AuditLogLock } from '../audit/audit-log-lock.ts';
import type { Denials } from '../audit/denials.ts';
import type { HeadSigner } from '../audit/heads.ts';
import type { ResolveAuditFilter } from '../audit/resolve-filter.ts';
import type { FullVerification } from '../audit/verify.ts';
import type { Features } from '../features/open.ts';
import type { Witnesses } from '../hosts/agents/audit-witnesses.ts';
import type { AgentInstall } from '../hosts/agents/install.ts';
import type { RejectedAgents } from '../hosts/agents/rejected-agents.ts';
import type { Enrolments } from '../hosts/enrolments.ts';
import type { RemovedHosts } from '../hosts/removed-hosts.ts';
import type { Operations } from '../operations/operations.ts';
import type { StoredEvent, Topic } from '../platform/events/event.ts';
import type { RequestTrace } from '../platform/trace.ts';
import type { ClusterDeps } from '../swarm/clusters/deps.ts';
import type { Swarm } from '../swarm/open.ts';

/** The counters for /metrics that are updated while requests are handled. */
type RequestCounts = {
  /** Counts a request from a caller with a valid key. */
  request(kind: OperationTypeNode): void;
  /** Counts an error that was sent to a caller, by error code. */
  error(code: string): void;
  subscribed(topic: Topic): void;
  unsubscribed(topic: Topic): void;
  sentEvent(topic: Topic): void;
};

/** The server dependencies that resolvers use. */
export type Deps = Access &
  Pick<
    Features,
    | 'readLogs'
    | 'recordAccess'
    | 'parseStack'
    | 'collectSource'
    | 'whatIf'
    | 'writeStackFile'
    | 'repositories'
    | 'gitSources'
    | 'syncMonitor'
    | 'unsentFiles'
    | 'planFleet'
    | 'declarations'
    | 'hooks'
    | 'webhooks'
    | 'deliveries'
    | 'silences'
    | 'rebuilds'
    | 'backups'
    | 'usage'
    | 'usageHistory'
    | 'problems'
  > &
  Pick<
    Swarm,
    | 'clusters'
    | 'managers'
    | 'findNodes'
    | 'sortedNodes'
    | 'nodeChanges'
    | 'nodeHistory'
    | 'workload'
    | 'registries'
    | 'approvals'
    | 'boundVolumes'
    | 'pins'
    | 'versions'
    | 'services'
    | 'state'
    | 'lastKnown'
    | 'dataTracker'
    | 'explainTask'
  > &
  Pick<ClusterDeps, 'db' | 'events' | 'clock' | 'hosts' | 'agentConnections' | 'commands'> & {
    operations: Operations;
    enrolments: Enrolments;
    removedHosts: RemovedHosts;
    rejectedAgents: RejectedAgents;
    denials: Denials;
    auditLogLock: AuditLogLock;
    counts: RequestCounts;
    requests: RequestTrace;
    heads: HeadSigner;
    resolveAuditFilter: ResolveAuditFilter;
    witnesses: Witnesses;
    /**
     * Verifies the entire audit log, and queries the connected agents for the heads that they have stored.
     */
    verifyAudit: () => Promise<FullVerification>;
    /** The version of this server. */
    version: string;
    /** Returns the URL that agents connect to. It is used in the enrolment command. */
    agentUrl: () => string;
    agentInstall: AgentInstall;
    /** Returns the URL of the console, without a trailing slash. */
    consoleUrl: () => string;
    /** Returns the client address of a request. */
    getSourceAddress: (request: IncomingMessage) => string | null;
  };

/** The authenticated caller of a request. */
export type Caller = {
  requester: Requester;
  viewer: Principal;
  /** The id of the caller's session, or null if the caller sent an API key directly. */
  session: string | null;
};

/** The context of one HTTP request, or of one operation on a WebSocket. */
export type Context = Deps &
  Caller & {
    /**
     * Sends an event immediately. It is set only for subscriptions over a WebSocket.
     * @returns false if the connection is busy.
     */
    sendNow?: (event: StoredEvent) => boolean;
    /**
     * Sends a cursor without an event. It is set only if the subscriber asked for that.
     * @returns false if the connection is busy.
     */
    sendCursor?: (cursor: string) => boolean;
    /**
     * Closes the connection so that its client subscribes again. Released clients give a subscription up after an
     * error, even a retryable one.
     */
    requestReconnect?: (reason: string) => void;
    /** Receives the id of each cluster that a subscription selects by its name or by default. */
    onClusterResolved?: (id: string) => void;
  };
