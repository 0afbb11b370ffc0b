// Follows what agents say about their engines. They notice a failure before the managers do, and also without a
// quorum. An absence is no outage yet: the agent alone may have stopped, or lost its socket.
import type { HostReport } from '../../../protocol/report.ts';
import { heartbeatSeconds } from '../../../protocol/timing.ts';
import type { Clock } from '../../../shared/clock.ts';
import { getEngineError } from '../../hosts/engine-error.ts';
import type { Host } from '../../hosts/host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Moment, OutageCause } from './period.ts';

export type AbsenceTracker = ReturnType<typeof createAbsenceTracker>;

/** Either value changes when the engine restarts. */
type EngineRun = { bootId: string; marker: string | undefined };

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

const diagnoseReport = ({ swarm }: HostReport): OutageCause | null => {
  if (!swarm) return 'ENGINE_DOWN';
  if (swarm.localState === 'LOCKED') return 'SWARM_LOCKED';
  return swarm.localState === 'ERROR' ? 'SWARM_ERROR' : null;
};

/** An agent leaves the marker out while its engine is away. */
const toEngineRun = ({ bootId, engineStart }: HostReport, before?: EngineRun): EngineRun => ({
  bootId,
  marker: engineStart?.marker ?? before?.marker,
});

export const createAbsenceTracker = ({ hosts, clock }: { hosts: Hosts; clock: Clock }) => {
  /** By host id. */
  const absences = new Map<string, Absence>();
  const runs = new Map(hosts.list().flatMap(({ id, report }) => (report ? [[id, toEngineRun(report)]] : [])));
  /** The hosts that have reported on their current connection. The stored report of any other may be outdated. */
  const reporting = new Set<string>();

  const begin = ({ id, membership }: Host, cause: OutageCause, start: Moment, hasTimedOut = false): void => {
    const current = absences.get(id);
    if (!membership || (current?.end === null && current.nodeId === membership.nodeId)) return;
    const { nodeId } = membership;
    absences.set(id, { nodeId, cause, start, hasTimedOut, end: null, runBefore: runs.get(id) });
  };

  return {
    /** Call it after each report of an agent is stored, also an unchanged one. */
    noteReport: (hostId: string): void => {
      const host = hosts.find(hostId);
      if (host?.status !== 'CONNECTED' || !host.report) return;
      const isExact = reporting.has(hostId);
      reporting.add(hostId);
      const cause = diagnoseReport(host.report);
      const isHanging = getEngineError(host.report)?.code === 'ENGINE_TIMEOUT';
      if (cause) begin(host, cause, { at: clock.now(), isExact: isExact && !isHanging });
      runs.set(hostId, toEngineRun(host.report, runs.get(hostId)));
      const absence = absences.get(hostId);
      if (absence && host.report.swarm?.localState === 'ACTIVE') absence.end ??= { at: clock.now(), isExact };
    },
    noteHostChange: (host: Host): void => {
      if (host.status !== 'CONNECTED' && reporting.delete(host.id) && host.status === 'DISCONNECTED')
        begin(host, 'HOST_UNREACHABLE', { at: clock.now(), isExact: true });
    },
    /** The absence starts with the ping that the agent missed. */
    noteTimeout: (hostId: string): void => {
      const host = hosts.find(hostId);
      const at = new Date(clock.now().getTime() - heartbeatMs);
      if (host && reporting.delete(hostId)) begin(host, 'HOST_UNREACHABLE', { at, isExact: false }, true);
    },
    forgetHost: (hostId: string): void => {
      for (const collection of [absences, runs, reporting]) collection.delete(hostId);
    },
    list: (): ReadonlyMap<string, Absence> => absences,
    delete: (hostId: string): void => void absences.delete(hostId),
    isReporting: ({ id }: Host): boolean => reporting.has(id),
    /** Whether the engine has restarted since the absence began, which proves that its node was down. */
    hasRestarted: ({ id }: Host, { runBefore: before }: Absence): boolean => {
      const after = runs.get(id);
      if (!before || !after) return false;
      return (
        after.bootId !== before.bootId || (before.marker !== undefined && after.marker !== before.marker)
      );
    },
    /** Returns why the managers would miss the node of this host now. */
    diagnose: (host: Host | null): OutageCause => {
      if (host?.status === 'DISCONNECTED') return 'HOST_UNREACHABLE';
      if (!host?.report || !reporting.has(host.id)) return 'UNKNOWN';
      return diagnoseReport(host.report) ?? 'NO_HEARTBEAT';
    },
  };
};
