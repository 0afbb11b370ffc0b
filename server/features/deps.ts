// What every group of features receives from the layers below it.

import type { ApiKeys } from '../access/api-keys.ts';
import type { Principals } from '../access/principals.ts';
import type { Channels } from '../hosts/agents/channels.ts';
import type { LineTrust } from '../hosts/agents/line-trust.ts';
import type { RejectedAgents } from '../hosts/agents/rejected-agents.ts';
import type { ServerIdentity } from '../hosts/agents/server-identity.ts';
import type { Enrolments } from '../hosts/enrolments.ts';
import type { JoinLines } from '../hosts/join-lines.ts';
import type { SuspendedEnrolments } from '../hosts/suspended-enrolments.ts';
import type { Authorize } from '../operations/action.ts';
import type { ClusterDeps } from '../swarm/clusters/deps.ts';
import type { Swarm } from '../swarm/open.ts';

export type FeatureDeps = Omit<ClusterDeps, 'clusters' | 'managers'> &
  Swarm & {
    channels: Channels;
    authorize: Authorize;
    principals: Principals;
    apiKeys: ApiKeys;
    identity: ServerIdentity;
    wasRestored: boolean;
    serverVersion: string;
    /** The script of `skep-server`. */
    program: string;
    enrolments: Enrolments;
    suspendedEnrolments: SuspendedEnrolments;
    joinLines: JoinLines;
    getLineTrust: () => LineTrust;
    rejectedAgents: RejectedAgents;
    /** Without a trailing slash. */
    consoleUrl: () => string;
  };

/** Stops the background work of a group, and resolves when it has ended. */
export type Stop = () => Promise<unknown>;
