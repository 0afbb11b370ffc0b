// Defines the problems that are reported to operators. The console, `skep problems`, webhooks and metrics all
// use the same list.
import type { NextStep } from '../../../platform/next-step.ts';
import { reminderCodes } from '../../../swarm/clusters/health/reminders.ts';

/**
 * A NOTE is a choice that can stay as it is. It affects neither a cluster's health nor the exit code of
 * `skep`.
 */
export const severities = ['ERROR', 'WARNING', 'NOTE'] as const;
export type Severity = (typeof severities)[number];

export const isAtLeast = (severity: Severity, minimum: Severity): boolean =>
  severities.indexOf(severity) <= severities.indexOf(minimum);

export const problemKinds = {
  QUORUM_LOST: 'The managers have no quorum, so the cluster cannot be changed.',
  CLUSTER_SPLIT: 'Two running swarms have the same id.',
  CLUSTER_UNREACHABLE: 'The cluster cannot be read.',
  AUDIT_UNAVAILABLE: 'The server cannot write its audit log, so it refuses changes.',
  TASKS_MISSING: 'Fewer tasks of a service run than it should have.',
  CRASH_LOOP: 'Tasks of a service fail again and again.',
  OUT_OF_MEMORY: 'Tasks of a service are killed for lack of memory.',
  RESTART_GIVEN_UP: 'Tasks of a service ended, and Docker does not restart them.',
  RUN_FAILED: 'The last run of a periodic or one-time service failed.',
  RUN_OVERDUE: 'The next run of a periodic or one-time service is late.',
  SCHEDULE_STOPPED: 'A periodic service has 0 replicas, so it does not run.',
  TASK_PAUSED: 'Someone froze a task of a service with `docker pause`.',
  TASK_LEFT_RUNNING:
    'The container of a task still runs, although the task has ended for Docker or its host has left the swarm.',
  UPDATE_PAUSED: 'An update or rollback of a service stopped after a failure.',
  UPDATE_STUCK: 'An update of a service makes no progress.',
  PORTS_NOT_APPLIED:
    'Docker has not applied a change of ports to a task that started before a pin or a drain.',
  ANONYMOUS_DATA:
    'A task has data in an anonymous volume, which its replacement will not get. It is an error if a new image has added that volume beside the data of the service.',
  DATA_LEFT_BEHIND:
    'A task runs on another node than the one with its local volume or bind mount, or without its shared volume.',
  VOLUME_DELETED:
    'A service has started on a new volume, because the one with its data was deleted outside Skep.',
  STACK_RENAMED: 'A service has started on a new volume, beside the one that it had in a removed stack.',
  DATA_UNPROTECTED: 'A cluster has local data, and only warns about changes that put it at risk.',
  UNPINNED_DATA: 'A protected cluster has a service with local data and no pin.',
  NO_DATA_BACKUP: 'Pinned services have no label `skep.backup` that says what backs up their data.',
  DATA_BACKUP_STOPPED: 'The service that the label `skep.backup` names has 0 replicas, or does not exist.',
  STALE_DATA: 'A task runs on the outdated copy of its data that a move left behind.',
  TWO_WRITERS:
    'Several tasks write to the same data: an old task beside its successor, replicas that share protected data, or replicas that had a volume each until a node was decommissioned.',
  VOLUME_OVERLAP:
    'Two tasks of a service ran at the same time on the same protected data. The problem stays until someone dismisses it.',
  PIN_DROPPED: 'A pinned service has lost its constraint, as after `docker stack deploy`.',
  PIN_NOT_IN_FILE: 'A tool other than Skep deploys a pinned service, and its next deployment drops the pin.',
  PIN_BLOCKS_TASK:
    'A pin allows one task on the data, so a further replica or a start-first update stays pending.',
  START_FIRST_ON_DATA:
    'A service with protected data has the order start-first, which runs two tasks at once.',
  PIN_LABEL_RESTORED: 'The node label of a pin was removed outside Skep, and Skep has put it back.',
  PIN_MISMATCH: 'The node labels of a pin disagree with its record.',
  PIN_HOST_GONE: 'A service is pinned to a host that is no longer in the cluster.',
  PIN_HOLD_STUCK: 'A pin is still held, although its node has been Ready for longer than the grace period.',
  PINS_NOT_HELD:
    'No manager’s agent can hold the pins of a node that is Down, so two tasks could write to one volume.',
  TEMPORARY_CHANGE_LEFT: 'A service still has a constraint or replica that a drain or maintenance added.',
  SERVICE_MOVING: 'A service is stopped while Skep moves its data to another node.',
  MOVE_UNFINISHED: 'A move has ended, but a service is still stopped, a node paused, or a copy not removed.',
  STRAY_DATA: 'A task ran on a third node during the move of its service, and left a volume there.',
  REPLICAS_ON_ONE_NODE: 'All replicas of a service run on one node, although others have room.',
  LOW_SPARE_CAPACITY: 'The reservations of tasks would not fit after the loss of one node.',
  NODE_DRAINED: 'A node is up, but has been drained for a while.',
  NODE_DOWN: 'A node is Down, or is a manager that the others have lost.',
  NODE_FLAPPING: 'A node goes Down and comes back again and again.',
  NODE_DISCONNECTED: 'The managers do not know the state of a node, or cannot reach another manager.',
  TASKS_REJECTED: 'A node is Ready, but keeps rejecting tasks because of a fault of its own.',
  PULL_STALLED: 'A node’s download of an image makes no progress, although another node pulled it at once.',
  NODE_STALE: 'A host joined again as another node, and its old node is still listed.',
  NODE_COPIED: 'Several hosts run the same node, because one was cloned. Its tasks run on each.',
  EPHEMERAL_REMOVAL_PAUSED:
    'Most ephemeral hosts of an install command vanished together with another machine, so Skep keeps them.',
  HOST_REPLACED: 'A new host has the hostname of one that is gone, and seems to be its replacement.',
  REPLACEMENT_WITHOUT_DATA:
    'A replacement takes no tasks, because a service would start there without its data.',
  JOIN_FAILED: 'An install command cannot join one of its hosts.',
  JOIN_HELD:
    'A node that an install command has joined stays drained, so that no service starts there without its data.',
  JOIN_WARNING:
    'An install command has joined a host whose engine is rootless, or that is in the subnet of an overlay network.',
  INSTALL_LINE_EXPIRES: 'An install command that joins hosts expires soon or has just expired.',
  INSTALL_LINE_BROKEN:
    'An install command that joins hosts no longer works, for example because a fingerprint has changed.',
  INSTALL_LINE_SUSPENDED:
    'After a restore of the server, install commands add no hosts until an admin confirms them.',
  MANAGER_ADDRESS_CHANGED: 'The only manager has a new address, so the other nodes do not reach it.',
  GOSSIP_BROKEN: 'Nodes do not exchange the state of overlay networks (port 7946).',
  DATA_PATH_BLOCKED: 'The port of overlay networks (4789/udp) is blocked between nodes.',
  SOURCE_ADDRESS_MISMATCH:
    'A node sends overlay traffic from another address than it advertises, so its peers drop it.',
  ADDRESS_CHANGED: 'A host no longer has the address of its node, which cuts it off from overlay networks.',
  OVERLAY_NOT_STARTED: 'An engine could not start overlay networks, as when its address appears late.',
  PATH_MTU_LOW: 'The packets of overlay networks are too large for the path between nodes.',
  SUBNET_FULL: 'An overlay network has no free IP addresses, or almost none.',
  ENGINE_DOWN: 'The Docker Engine of a host does not answer.',
  SWARM_ERROR:
    'The engine of a host reports an error of its swarm, such as a wrong clock, an expired certificate or a blocked manager port.',
  AGENT_SILENT: 'The agent of a host is not connected.',
  NO_FAILOVER: 'The agent of a host lacks the address of a server that can take over.',
  AGENT_OUTDATED: 'Agents are older than the server.',
  AGENT_RUNTIME_UNSUPPORTED: 'Agents run on a version of Node.js that no longer gets security fixes.',
  NODE_OVERBOOKED:
    'Finished jobs still reserve so much of a node that any change of it can stop tasks, on engines before 29.6.0.',
  ENGINE_FAULTS: 'Nodes have a version of Docker Engine with serious known faults.',
  ENGINES_INCOMPATIBLE: 'Nodes have versions of Docker Engine that cannot share an encrypted network in use.',
  HOST_QUARANTINED: 'Another machine may have the key of a host’s agent.',
  HOST_ORPHANED: 'The engine of a host still runs a node that its cluster has removed.',
  HOST_REJECTED: 'The server turned an agent away.',
  DISK_FULL: 'The disk with Docker’s data is nearly full.',
  DISK_UNREADABLE: 'An agent cannot read how full a disk with Docker’s data is.',
  MEMORY_FULL: 'The memory of a host is nearly full.',
  CLOCK_DIFFERENCE: 'The clock of a host differs from the server’s.',
  QUORUM_AT_RISK: 'A cluster has lost most of its managers, or would with the next one.',
  NODE_CERTIFICATE_EXPIRES: 'A node has been down for so long that its certificate may expire.',
  SERVER_CERTIFICATE_EXPIRES: 'The server’s TLS certificate expires within 14 days or has expired.',
  API_KEY_EXPIRES: 'An API key expires within 14 days or has just expired.',
  NO_BACKUP: 'No backups of the server are scheduled, and none was made in the last week.',
  BACKUP_FAILED: 'The scheduled backup of the server fails.',
  BACKUP_OVERDUE: 'The scheduled backup of the server is more than an hour late.',
  DATABASE_DAMAGED: 'The server has found damaged data in its database.',
  AUDIT_CHECK_FAILED: 'The last backup found that the audit log was changed.',
  DELIVERY_FAILING: 'A notification channel or webhook cannot deliver its messages.',
  STANDBY_MISSING: 'No second server waits to take over.',
  FLEET_DRIFT: 'A cluster differs from its fleet document.',
  FETCH_OVERDUE: 'A git repository cannot be fetched, so its new commits are not deployed.',
  SYNC_FAILED: 'A commit of a stack that follows git failed to deploy, or waits for something.',
  SYNC_DRIFT: 'A stack that follows git is gone, or has other services or settings than git says.',
  REBUILD_UNFINISHED: 'A rebuild is running, has stopped halfway, or has left something to do.',
  OLD_SWARM_RUNNING: 'A host is back in the swarm that a rebuild has replaced, so services may run twice.',
  ...reminderCodes,
} as const;
export type ProblemKind = keyof typeof problemKinds;

export type ProblemSubject = {
  kind: 'CLUSTER' | 'SERVICE' | 'NODE' | 'HOST' | 'SERVER' | 'REPOSITORY' | 'STACK';
  id: string;
  name: string;
};

/** Why a problem exists, and what to do about it. */
export type Explanation = Pick<Problem, 'summary' | 'cause' | 'next' | 'alternative'>;

export type Problem = {
  /** Stable while the problem lasts, across server restarts, and when the problem recurs. */
  id: string;
  kind: ProblemKind;
  severity: Severity;
  clusterId: string | null;
  subject: ProblemSubject;
  /** What is wrong, for example `api has 0 of 3 tasks`. */
  what: string;
  /** A few words for a table that already shows the service and its number of tasks. Defaults to `what`. */
  summary?: string;
  since: Date;
  /** The cause, in one sentence. */
  cause: string;
  next: NextStep;
  /** Another way to end the problem, which gives something up. */
  alternative?: NextStep;
  /** Prevents further damage without ending the problem. The cause mentions it too, for readers of plain text. */
  precaution?: NextStep;
  /** `cause` without the command of `precaution`. Code that extends `cause` must extend this too. */
  briefCause?: string;
  /** Another problem already explains this one. It may still raise its own alarm later. */
  isCovered?: boolean;
  /** It names a likely replacement that is outside the cluster, which a grant for the cluster does not show. */
  namesOutsideHost?: boolean;
  /** The stack of its service. */
  stack?: string;
  /** The stacks that follow its repository. Each of their teams sees the problem, but not this list. */
  followers?: readonly string[];
  /** The explanation for a caller who sees only that stack. It names nothing of other stacks. */
  stackExplanation?: Explanation;
  /** The id of the problem under which this one is listed. Only that one is sent as a notification. */
  causedBy?: string;
  symptomCount?: number;
  /** How often a flapping node was Down. A restarted server continues from it. */
  outageCount?: number;
  /** How many of those outages ended with a reboot. */
  rebootCount?: number;
  /** A running maintenance explains it. */
  isPlanned?: boolean;
  /** ISO 8601. */
  silencedUntil?: string;
};

/** A consequence of another problem. It may be too recent to be a problem itself. */
export type Symptom = Pick<
  Problem,
  'id' | 'severity' | 'subject' | 'stack' | 'what' | 'summary' | 'isPlanned'
>;

/** A condition that is observed now. It becomes a problem if it outlasts its grace period. */
export type DetectedProblem = Omit<
  Problem,
  'id' | 'since' | 'isCovered' | 'symptomCount' | 'silencedUntil'
> & {
  /** The nodes whose absence explains it. */
  unavailableNodeIds?: readonly string[];
  /** The nodes to which the next step moves tasks. */
  destinationNodeIds?: readonly string[];
  /** The id of the problem that explains this one, if that problem is listed. */
  coveredBy?: string | null;
  /**
   * Groups conditions of a subject that exclude each other. The kind can then change while the problem keeps
   * its id.
   */
  topic?: string;
  /** Null if unknown, in which case the time of the first observation is used. */
  since: Date | null;
  /** For a condition that is recognized by its effects, the time from which it can have had them. */
  earliestOnset?: Date;
  /** How long the condition must last to become a problem. */
  graceMs: number;
  /** How long the condition must last after another kind of its topic, whose grace period it otherwise inherits. */
  ownGraceMs?: number;
};

/** A host, node or cluster has only one problem per topic at a time, so the id does not depend on the kind. */
export const getTopicProblemId = (topic: string, subjectId: string): string =>
  `${topic.toLowerCase().replaceAll('_', '-')}:${subjectId}`;

export const getProblemId = ({
  topic,
  kind,
  subject,
}: Pick<DetectedProblem, 'topic' | 'kind' | 'subject'>): string =>
  getTopicProblemId(topic ?? kind, subject.id);

/**
 * A cluster that cannot be read, or whose overlay networks are broken, affects all its stacks. A full subnet
 * affects only the services that are listed under it.
 */
export const affectsAllStacks = ({ kind, subject, severity }: Problem): boolean =>
  kind === 'MANAGER_ADDRESS_CHANGED' ||
  kind === 'ADDRESS_CHANGED' ||
  kind === 'OVERLAY_NOT_STARTED' ||
  kind === 'OLD_SWARM_RUNNING' ||
  (subject.kind === 'CLUSTER' && severity === 'ERROR' && kind !== 'SUBNET_FULL');

const getSeverityRank = ({ severity }: Problem): number => severities.indexOf(severity);
/** Sorts by severity, then newest first. */
export const compareProblems = (a: Problem, b: Problem): number =>
  getSeverityRank(a) - getSeverityRank(b) || b.since.getTime() - a.since.getTime() || (a.id < b.id ? -1 : 1);
