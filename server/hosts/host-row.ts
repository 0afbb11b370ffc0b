// Converts between a host and its database row.
import type { Host as Row } from '../../prisma/generated/client.ts';
import { type HostReport, reportSchema } from '../../protocol/report.ts';
import { toEngineRun } from './engine-run.ts';
import type { Host, Quarantine } from './host.ts';
import type { HostHistory } from './host-history.ts';

const parseQuarantine = (json: string): Quarantine => {
  const parsed = JSON.parse(json);
  return { ...parsed, at: new Date(parsed.at) };
};

const fromReportJson = (json: string | null): Pick<Host, 'report' | 'engineRun'> => {
  if (json === null) return { report: null };
  const report = reportSchema.parse(JSON.parse(json));
  return { report, engineRun: toEngineRun(report) };
};

export const fromRow = (
  { reportJson, quarantineJson, membershipId, clusterId, renamesJson, autoJoinJson, ...row }: Row,
  history: HostHistory,
): Host => ({
  ...row,
  ...history,
  ...fromReportJson(reportJson),
  ...(autoJoinJson !== null && { autoJoin: JSON.parse(autoJoinJson) }),
  ...(renamesJson === null
    ? { renames: [] }
    : (JSON.parse(renamesJson) as Pick<Host, 'renames' | 'lastKnownNames'>)),
  status: row.revokedAt
    ? 'REVOKED'
    : quarantineJson
      ? 'QUARANTINED'
      : row.lastSeenAt
        ? 'DISCONNECTED'
        : 'ENROLLED',
  quarantine: quarantineJson === null ? null : parseQuarantine(quarantineJson),
  membership: membershipId && clusterId ? { nodeId: membershipId, clusterId } : null,
});

export const toColumns = ({
  id: _,
  status: __,
  report,
  quarantine,
  membership,
  memberships: ___,
  replaces: ____,
  engineRun: _____,
  hasTimedOut: ______,
  renames,
  lastKnownNames,
  autoJoin,
  ...rest
}: Host): Omit<Row, 'id'> => ({
  ...rest,
  reportJson: report && JSON.stringify(report satisfies HostReport),
  membershipId: membership?.nodeId ?? null,
  clusterId: membership?.clusterId ?? null,
  quarantineJson: quarantine && JSON.stringify(quarantine),
  autoJoinJson: autoJoin ? JSON.stringify(autoJoin) : null,
  renamesJson: renames.length > 0 || lastKnownNames ? JSON.stringify({ renames, lastKnownNames }) : null,
});
