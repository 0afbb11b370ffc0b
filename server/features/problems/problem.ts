// What is wrong, as an operator is told of it. The only list: the console, `skep problems`, webhooks and metrics use it.
import type { NextStep } from '../../operations/next-step.ts';
import { reminderCodes } from '../../swarm/clusters/health/reminders.ts';

/** NOTE: a choice that can stay as it is. It changes neither whether a cluster is healthy nor the exit code of `skep`. */
export const severities = ['ERROR', 'WARNING', 'NOTE'] as const;
export type Severity = (typeof severities)[number];

export const problemKinds = {
  QUORUM_LOST: 'The managers have no majority, so the cluster cannot be changed.',
  CLUSTER_SPLIT: 'Two running swarms have the same id.',
  CLUSTER_UNREACHABLE: 'The cluster cannot be read.',
  AUDIT_UNAVAILABLE: 'The server cannot write its history, so it refuses changes.',
  TASKS_MISSING: 'Fewer tasks of a service run than it should have.',
  CRASH_LOOP: 'Tasks of a service fail again and again.',
  OUT_OF_MEMORY: 'Tasks of a service are killed for lack of memory.',
  RESTART_GIVEN_UP: 'Tasks of a service failed, and Docker does not restart them.',
  TASK_PAUSED: 'Someone froze a task of a service with `docker pause`.',
  TASK_LEFT_RUNNING: 'The container of a task still runs, although the task has ended for Docker.',
  UPDATE_PAUSED: 'An update or rollback of a service stopped after a failure.',
  UPDATE_STUCK: 'An update of a service makes no progress.',
  NODE_DOWN: 'A node is Down.',
  NODE_DISCONNECTED: 'The managers do not know the state of a node.',
  NODE_STALE: 'A host joined again as another node, and its old node is still listed.',
  ENGINE_DOWN: 'The Docker Engine of a host does not answer.',
  SWARM_ERROR: 'The engine of a host reports an error of its swarm, such as an expired certificate.',
  AGENT_SILENT: 'The agent of a host is not connected.',
  NO_FAILOVER: 'The agent of a host lacks the address of a server that can take over.',
  HOST_QUARANTINED: 'Another machine may have the key of a host’s agent.',
  HOST_REJECTED: 'The server turned an agent away.',
  DISK_FULL: 'The disk with Docker’s data is nearly full.',
  DISK_UNREADABLE: 'An agent cannot read how full a disk with Docker’s data is.',
  MEMORY_FULL: 'The memory of a host is nearly full.',
  CLOCK_DIFFERENCE: 'The clock of a host differs from the server’s.',
  QUORUM_AT_RISK: 'A cluster has lost most of its managers, or would with the next one.',
  FLEET_DRIFT: 'A cluster differs from its fleet document.',
  ...reminderCodes,
} as const;
export type ProblemKind = keyof typeof problemKinds;

export type Subject = { kind: 'CLUSTER' | 'SERVICE' | 'NODE' | 'HOST' | 'SERVER'; id: string; name: string };

export type Problem = {
  /** The same for as long as it lasts, also after a restart of the server, and when it comes again. */
  id: string;
  kind: ProblemKind;
  severity: Severity;
  clusterId: string | null;
  subject: Subject;
  /** `api has 0 of 3 tasks`. */
  what: string;
  /** A few words for a table that already shows the service and its number of tasks. Left out: `what`. */
  summary?: string;
  since: Date;
  /** In one sentence. */
  cause: string;
  next: NextStep;
  /** Another problem says it already; an alarm of its own may follow. */
  isCovered?: boolean;
};

/** What is so now, before it is known whether it lasts. */
export type Fact = Omit<Problem, 'id' | 'since' | 'isCovered'> & {
  /** Id of the problem that says it already, if that is listed. */
  coveredBy?: string | null;
  /** Of all that can be wrong with its subject only one thing at a time: then the kind may change, and the problem stays. */
  topic?: string;
  /** Null: not known; then from when it was first seen. */
  since: Date | null;
  /** How long it must last to be a problem. */
  graceMs: number;
};

export const idOf = ({ topic, kind, subject }: Pick<Fact, 'topic' | 'kind' | 'subject'>): string =>
  `${(topic ?? kind).toLowerCase().replaceAll('_', '-')}:${subject.id}`;

const rank = ({ severity }: Problem): number => severities.indexOf(severity);
/** Worst first, then what began last. */
export const byWeight = (a: Problem, b: Problem): number =>
  rank(a) - rank(b) || b.since.getTime() - a.since.getTime() || (a.id < b.id ? -1 : 1);
