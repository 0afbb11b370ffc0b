// An old task is one whose container runs although the managers no longer count on it. They may have forgotten it.

import type { Host } from '../../hosts/host.ts';
import { type NextStep, nextStep } from '../../platform/next-step.ts';

export type OldTask = { taskId: string; serviceId: string; serviceName: string };

/** Answers from the cached services and tasks of the host's cluster, or of the one that it has left. */
export type OldTaskReader = {
  /** Returns the mount that a newer task has written to as well, such as `volume db_data`, or null. */
  findContestedMount(host: Host, task: OldTask): string | null;
  /** A container does not have the grace period of its task, so it comes from the service. */
  getGraceSeconds(host: Host, task: OldTask): number;
  /** Returns the longest grace period among the tasks of the host's latest node. */
  getMaxGraceSeconds(host: Host): number;
};

/**
 * A database that is stopped normally writes its outdated state over that of its successor, so the old task is killed.
 * @param serviceNames such as `db` or `db and wiki`.
 */
export const suggestKillingOldWriters = (
  serviceNames: string,
  hostName: string,
  killCommand: string,
): NextStep =>
  nextStep(
    `First stop the clients of ${serviceNames}, and save a dump of the data from the new task. Then kill the old task on ${hostName}, because a normal stop can overwrite newer data`,
    killCommand,
  );
