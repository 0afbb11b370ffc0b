// What every resolver is given: who asks, and the parts of the server.

import type { IncomingMessage } from 'node:http';
import type { Principal } from '../access/holders.ts';
import type { Access } from '../access/open.ts';
import type { Requester } from '../audit/actor.ts';
import type { Denials } from '../audit/denials.ts';
import type { HeadSigner } from '../audit/heads.ts';
import type { AuditLogLock } from '../audit/history-lock.ts';
import type { FullVerification } from '../audit/verify.ts';
import type { Features } from '../features/open.ts';
import type { Witnesses } from '../hosts/agents/history-witness.ts';
import type { AgentInstall } from '../hosts/agents/install.ts';
import type { RejectedAgents } from '../hosts/agents/rejected-agents.ts';
import type { Enrolments } from '../hosts/enrolments.ts';
import type { Operations } from '../operations/operations.ts';
import type { StoredEvent } from '../platform/events/event.ts';
import type { RequestTrace } from '../platform/trace.ts';
import type { ClusterDeps } from '../swarm/clusters/deps.ts';
import type { Swarm } from '../swarm/open.ts';
import type { RequestCounts } from './request-counts.ts';

/** The parts of the server that resolvers use. */
export type Deps = Access &
  Pick<Features, 'readLogs' | 'recordAccess' | 'parseStack'> &
  Pick<
    Swarm,
    | 'clusters'
    | 'managers'
    | 'findNodes'
    | 'sortedNodes'
    | 'workload'
    | 'registries'
    | 'services'
    | 'state'
    | 'explainTask'
  > &
  Pick<Features, 'planFleet' | 'declarations' | 'hooks' | 'webhooks' | 'deliveries' | 'usage' | 'problems'> &
  Pick<ClusterDeps, 'db' | 'events' | 'clock' | 'hosts' | 'agentConnections' | 'commands'> & {
    operations: Operations;
    enrolments: Enrolments;
    rejectedAgents: RejectedAgents;
    denials: Denials;
    auditLogLock: AuditLogLock;
    counts: RequestCounts;
    requests: RequestTrace;
    heads: HeadSigner;
    witnesses: Witnesses;
    /** Reads the whole history, and asks the connected agents which heads they keep. */
    verifyAudit: () => Promise<FullVerification>;
    /** Of this server. */
    version: string;
    /** What agents dial, for the enrolment's command. */
    agentUrl: () => string;
    agentInstall: AgentInstall;
    /** Where the console is, without a slash at its end. */
    consoleUrl: () => string;
    /** Where a request came from. */
    sourceOf: (request: IncomingMessage) => string | null;
  };

/** Who asks. */
export type Asker = {
  requester: Requester;
  viewer: Principal;
  /** The id of the session that it asks by; null: by the key itself. */
  session: string | null;
};

/** One request, or one operation of a socket. */
export type Context = Deps &
  Asker & {
    /** Only in subscriptions over a WebSocket: sends an event at once. False: the connection is busy. */
    sendNow?: (event: StoredEvent) => boolean;
  };
