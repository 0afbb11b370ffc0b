// Stores an agent's report, together with the changes of hostname and address that it shows.
import { isDeepStrictEqual } from 'node:util';
import { type HostReport, hasRecoveredFromError } from '../../../protocol/report.ts';
import type { Clock } from '../../../shared/clock.ts';
import { systemActor } from '../../audit/actor.ts';
import type { Audit, AuditEntry } from '../../audit/record.ts';
import { getHostClusterId, type Host, type HostRename } from '../host.ts';
import type { Hosts } from '../registry.ts';
import { findRenames, readMachineNames } from '../renames.ts';

export type RecordReport = (hostId: string, report: HostReport) => Promise<unknown>;

const maxRenames = 20;
/** A host gets at most `maxRenames` audit records in this time, so that one that flaps cannot fill the log. */
const auditWindowMs = 3_600_000;

const toAuditEntry = (host: Host, { field, old, new: next }: HostRename): AuditEntry => ({
  phase: 'OBSERVED',
  ...(field === 'HOSTNAME' ? { action: 'hostnameChanged' } : { action: 'addressChanged' }),
  actor: systemActor,
  clusterId: getHostClusterId(host),
  targets: [{ kind: 'HOST', id: host.id, name: host.name }],
  changes: [{ path: field.toLowerCase(), old, new: next }],
});

type Deps = { hosts: Hosts; audit: Audit; clock: Clock };

const createStoreReport =
  ({ hosts, audit, clock }: Deps): RecordReport =>
  (hostId, report) => {
    const now = clock.now();
    const host = hosts.find(hostId);
    if (!host) return hosts.storeReport(hostId, report, now);
    const { names, renames } = findRenames(host, report, now);
    const lastKnownNames = isDeepStrictEqual(names, readMachineNames(report)) ? undefined : names;
    if (renames.length === 0)
      return isDeepStrictEqual(lastKnownNames, host.lastKnownNames)
        ? hosts.storeReport(hostId, report, now)
        : hosts.change(hostId, { report, lastSeenAt: now, lastKnownNames });
    const oldest = host.renames[maxRenames - 1];
    const isFlapping = oldest !== undefined && now.getTime() - Date.parse(oldest.at) < auditWindowMs;
    const change = {
      report,
      lastSeenAt: now,
      lastKnownNames,
      renames: [...renames, ...host.renames].slice(0, maxRenames),
    };
    return hosts.change(hostId, change, null, async (tx, emit) => {
      if (!isFlapping) for (const rename of renames) await audit.append(tx, emit, toAuditEntry(host, rename));
    });
  };

/** Current agents do this themselves. */
const withoutPastError = (report: HostReport): HostReport => {
  const { swarm } = report;
  return swarm?.localState === 'ERROR' &&
    hasRecoveredFromError(swarm.nodeId, swarm.controlAvailable, swarm.error)
    ? { ...report, swarm: { ...swarm, localState: 'ACTIVE' } }
    : report;
};

/** @param onStored is also called for an unchanged report, which the host's listeners do not get. */
export const createRecordReport = ({
  onStored,
  ...deps
}: Deps & { onStored: (hostId: string) => void }): RecordReport => {
  const storeReport = createStoreReport(deps);
  return (hostId, report) => storeReport(hostId, withoutPastError(report)).then(() => onStored(hostId));
};
