// Follows what agents say about their engines. They notice a failure before the managers do, and also without a
// quorum. An absence is no outage yet: the agent alone may have stopped, or lost its socket.
import { heartbeatSeconds } from '../../../protocol/timing.ts';
import type { Clock } from '../../../shared/clock.ts';
import { getEngineError } from '../../hosts/engine-error.ts';
import { type EngineRun, isLaterRun } from '../../hosts/engine-run.ts';
import type { Host } from '../../hosts/host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { findEngineFault } from '../clusters/health/host-faults.ts';
import { type Moment, type OutageCause, toOutageCause } from './period.ts';

export type AbsenceTracker = ReturnType<typeof createAbsenceTracker>;

export type Absence = {
  nodeId: string;
  cause: OutageCause;
  /** It is not exact if a timeout revealed it, or if the agent found its engine in this state when it connected. */
  start: Moment;
  /** The agent fell silent. One that is merely stopped closes its connection. */
  hasTimedOut: boolean;
  /** When the engine was a working member again. It is not exact if the agent connected only then. */
  end: Moment | null;
  runBefore: EngineRun | undefined;
};

const heartbeatMs = heartbeatSeconds * 1_000;

/** An agent that timed out had still responded to the ping before the one that it missed. */
export const getLastPresentAt = ({ start, hasTimedOut }: Absence): Date =>
  hasTimedOut ? new Date(start.at.getTime() - heartbeatMs) : start.at;

export const createAbsenceTracker = ({ hosts, clock }: { hosts: Hosts; clock: Clock }) => {
  /** By host id. */
  const absences = new Map<string, Absence>();
  const runs = new Map(hosts.list().map(({ id, engineRun }) => [id, engineRun]));
  /** The hosts that have reported on their current connection. The stored report of any other may be outdated. */
  const reporting = new Set<string>();
  /** The hosts whose outage has ended before their agent saw the engine again. Their last run may be outdated. */
  const recoveredEarly = new Set<string>();

  const begin = ({ id, membership }: Host, cause: OutageCause, start: Moment, hasTimedOut = false): void => {
    const current = absences.get(id);
    if (!membership || (current?.end === null && current.nodeId === membership.nodeId)) return;
    const { nodeId } = membership;
    const runBefore = recoveredEarly.has(id) ? undefined : runs.get(id);
    absences.set(id, { nodeId, cause, start, hasTimedOut, end: null, runBefore });
  };

  return {
    /** Call it after each report of an agent is stored, also an unchanged one. */
    noteReport: (hostId: string): void => {
      const host = hosts.find(hostId);
      if (host?.status !== 'CONNECTED' || !host.report) return;
      const isExact = reporting.has(hostId);
      reporting.add(hostId);
      const fault = findEngineFault(host);
      const isHanging = getEngineError(host.report)?.code === 'ENGINE_TIMEOUT';
      if (fault) begin(host, toOutageCause(fault), { at: clock.now(), isExact: isExact && !isHanging });
      runs.set(hostId, host.engineRun);
      if (host.report.swarm?.localState !== 'ACTIVE') return;
      recoveredEarly.delete(hostId);
      const absence = absences.get(hostId);
      if (absence) absence.end ??= { at: clock.now(), isExact };
    },
    noteHostChange: (host: Host): void => {
      if (host.status === 'CONNECTED' || !reporting.delete(host.id) || host.status !== 'DISCONNECTED') return;
      const { hasTimedOut = false, lastSeenAt } = host;
      // After a timeout, the absence starts with the ping that the agent missed.
      const at = new Date((lastSeenAt ?? clock.now()).getTime() - (hasTimedOut ? heartbeatMs : 0));
      begin(host, 'HOST_UNREACHABLE', { at, isExact: !hasTimedOut }, hasTimedOut);
    },
    /** Call it when an outage ends, so that its restart does not also prove a later one. */
    noteRecovery: (hostId: string): void => {
      if (absences.get(hostId)?.end === null) recoveredEarly.add(hostId);
    },
    forgetHost: (hostId: string): void => {
      for (const collection of [absences, runs, reporting, recoveredEarly]) collection.delete(hostId);
    },
    list: (): ReadonlyMap<string, Absence> => absences,
    delete: (hostId: string): void => void absences.delete(hostId),
    isReporting: ({ id }: Host): boolean => reporting.has(id),
    /** Whether the engine has restarted since the absence began, which proves that its node was down. */
    hasRestarted: ({ id }: Host, { runBefore: before }: Absence): boolean => {
      const after = runs.get(id);
      return before !== undefined && after !== undefined && isLaterRun(before, after);
    },
  };
};
