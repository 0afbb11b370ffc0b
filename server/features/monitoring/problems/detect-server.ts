// Detects problems of the server itself and of the agents that it rejected.

import { capitalize } from '../../../../shared/wording.ts';
import type { RejectedAgent } from '../../../hosts/agents/rejected-agents.ts';
import type { Database } from '../../../platform/database/database.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { checkServerDiskStep } from '../../../swarm/clusters/health/node-remedies.ts';
import type { DetectedProblem } from './problem.ts';

/** The agent stops only after the leave, so that the problem lasts as long as the swarm's state does. */
const retireCommand =
  "{ docker swarm leave --force || docker info | grep -q 'Swarm: inactive'; } && { systemctl disable --now skep-agent || docker rm --force skep-agent; }";

/** The cause is the same for all affected agents, so it is reported once. */
const detectOtherServer = (rejected: readonly RejectedAgent[]): DetectedProblem[] =>
  rejected
    .filter(({ code }) => code === 'OTHER_SERVER')
    .slice(0, 1)
    .map(({ remedy }) => ({
      kind: 'HOST_REJECTED',
      severity: 'ERROR',
      clusterId: null,
      subject: { kind: 'SERVER', id: 'other-server', name: 'server' },
      what: 'agents belong to another server with the same key',
      since: null,
      cause: 'this server is an old copy, or a second one runs',
      next: nextStep(capitalize(remedy)),
      graceMs: 0,
    }));

export const detectDatabaseDamage = ({
  damage,
  term,
}: Pick<Database, 'damage' | 'term'>): DetectedProblem[] => {
  const code = damage.getCode();
  if (code === null) return [];
  return [
    {
      kind: 'DATABASE_DAMAGED',
      severity: 'ERROR',
      clusterId: null,
      subject: { kind: 'SERVER', id: 'database', name: 'database' },
      what: 'the server’s database is damaged',
      since: null,
      cause: `a query failed with ${code}, so some data cannot be read`,
      next: nextStep(
        term === null
          ? 'Check the server’s disk. Then stop the server, and restore a backup with skep-server restore'
          : 'Check the disk of PostgreSQL. Then stop all servers, and restore a backup with skep-server restore and skep-server move',
      ),
      graceMs: 0,
    },
  ];
};

/**
 * @param auditUnavailableSince when writes to the audit log started to fail, or null if they work.
 * @param unrecordedSince the same for all writes, once that has lasted.
 */
export const detectServerProblems = (
  rejected: readonly RejectedAgent[],
  auditUnavailableSince: Date | null,
  unrecordedSince: Date | null,
): DetectedProblem[] => [
  ...(auditUnavailableSince || unrecordedSince
    ? [
        {
          kind: 'AUDIT_UNAVAILABLE' as const,
          severity: 'ERROR' as const,
          clusterId: null,
          subject: { kind: 'SERVER' as const, id: 'audit', name: 'history' },
          what: 'the server refuses changes',
          since: auditUnavailableSince ?? unrecordedSince,
          cause: unrecordedSince
            ? 'it cannot write to its database, so the health of all nodes is unknown'
            : 'it cannot write its audit log',
          next: checkServerDiskStep,
          graceMs: 0,
        },
      ]
    : []),
  ...detectOtherServer(rejected),
  ...rejected
    .filter(({ code }) => code !== 'OTHER_SERVER')
    .map(
      ({ hostname, sourceAddress, message, remedy, at, isReplaced }): DetectedProblem => ({
        kind: 'HOST_REJECTED',
        severity: 'WARNING',
        clusterId: null,
        subject: { kind: 'HOST', id: `${sourceAddress ?? ''} ${hostname}`.trim(), name: hostname },
        what: isReplaced
          ? `the old machine of ${hostname} is back${sourceAddress ? `, at ${sourceAddress}` : ''}`
          : `the server turned the agent of ${hostname} away`,
        since: at,
        cause: message,
        next: nextStep(capitalize(remedy), isReplaced ? retireCommand : null),
        graceMs: 0,
      }),
    ),
];
