// Detects problems of hosts from the reports of their agents.

import type { UnreadableDisk } from '../../../../protocol/usage.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { formatAgentCopyReset } from '../../../hosts/copies.ts';
import { getEngineError, isEngineUnreachable } from '../../../hosts/engine-error.ts';
import { getHostClusterId, getHostNodeId, type Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import { withRejoin } from '../../../hosts/rejoin-command.ts';
import { mutationStep, nextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { findEngineFault, isSwarmError } from '../../../swarm/clusters/health/host-faults.ts';
import { healthCauses } from '../../../swarm/clusters/health/node-health.ts';
import {
  restartEngineStep,
  setClockStep,
  startAgentStep,
} from '../../../swarm/clusters/health/node-remedies.ts';
import {
  getSwarmErrorRemedy,
  getSwarmErrorText,
  readEngineLogStep,
} from '../../../swarm/clusters/health/swarm-errors.ts';
import type { HostUsage } from '../../inspect/usage/usage.ts';
import { type DetectedProblem, getTopicProblemId } from './problem.ts';

const nearlyFullRatio = 0.85;
const fullRatio = 0.95;
const warningGraceMs = 60_000;
const maxClockSkewMs = 2_000;

const detectFullMemory = (
  base: Pick<DetectedProblem, 'clusterId' | 'subject'>,
  usage: HostUsage,
  nodeId: string | undefined,
): DetectedProblem[] => {
  const { name } = base.subject;
  const { memoryUsedBytes: used, memoryTotalBytes: total } = usage;
  const ratio = used !== null && total ? used / total : 0;
  if (ratio < nearlyFullRatio) return [];
  return [
    {
      ...base,
      kind: 'MEMORY_FULL',
      severity: 'WARNING',
      what: `the memory of ${name} is nearly full`,
      since: null,
      // The threshold is reported instead of the exact value, so that the problem does not change with
      // every reading.
      cause: `more than ${Math.floor(100 * (ratio >= fullRatio ? fullRatio : nearlyFullRatio))} % of it is in use`,
      // The name of a host can be the hostname of another node.
      next: viewStep('See what uses it', skep.listNodeTasks(nodeId ?? name)),
      graceMs: warningGraceMs,
    },
  ];
};

const detectClockSkew = (
  base: Pick<DetectedProblem, 'clusterId' | 'subject'>,
  aheadMs: number | null,
): DetectedProblem[] => {
  if (aheadMs === null || Math.abs(aheadMs) < maxClockSkewMs) return [];
  const { name } = base.subject;
  // Docker backdates a new certificate by an hour.
  const rejectsCertificates = aheadMs <= -3_600_000;
  return [
    {
      ...base,
      kind: 'CLOCK_DIFFERENCE',
      severity: 'WARNING',
      what: `the clock of ${name} is ${aheadMs > 0 ? 'ahead of' : 'behind'} the server’s`,
      since: null,
      cause: rejectsCertificates
        ? 'it differs by more than an hour, so its engine rejects new certificates of the swarm'
        : 'it differs by more than two seconds, so times in logs and events are wrong',
      next: nextStep(`Let ${name} take the time from a server`, 'timedatectl set-ntp true'),
      graceMs: warningGraceMs,
    },
  ];
};

const detectUnreadableDisk = (
  base: Pick<DetectedProblem, 'clusterId' | 'subject' | 'graceMs'>,
  disk?: UnreadableDisk | null,
): DetectedProblem[] => {
  // An agent that cannot see the host's folders at all was configured that way, and logs it.
  if (!disk || disk.code === 'ENOENT') return [];
  const { name } = base.subject;
  return [
    {
      ...base,
      kind: 'DISK_UNREADABLE',
      severity: 'NOTE',
      what: `a disk of ${name} is not monitored`,
      since: null,
      cause: `its agent cannot read ${disk.path} (${disk.code}), so there is no warning before that disk is full`,
      next: nextStep(`On ${name}, let all users enter the folders above it`, sh`namei -l ${disk.path}`),
    },
  ];
};

/** @param clockAheadMs null if it is not known yet. */
const detectWrongClock = (
  base: Omit<DetectedProblem, 'kind' | 'severity' | 'what' | 'cause' | 'next'>,
  clockAheadMs: number | null,
): DetectedProblem[] => {
  const { topic: _, ...baseWithoutTopic } = base;
  const { id, name } = base.subject;
  const skews = detectClockSkew(baseWithoutTopic, clockAheadMs);
  const isClockRight = clockAheadMs !== null && skews.length === 0;
  return [
    {
      ...base,
      kind: 'SWARM_ERROR',
      severity: 'ERROR',
      what: `a wrong clock keeps ${name} out of its swarm`,
      cause: `${healthCauses.WRONG_CLOCK}${isClockRight ? '. The clock is right now' : ''}`,
      next: isClockRight ? restartEngineStep(name) : setClockStep(name),
    },
    ...skews.map((skew) => ({ ...skew, causedBy: getTopicProblemId('host', id), graceMs: base.graceMs })),
  ];
};

/** These steps are for a host whose cluster is unknown. refine-outages.ts has those that need the cluster. */
const explainSwarmError = (
  host: Host,
  allHosts: readonly Host[],
): Pick<DetectedProblem, 'what' | 'cause' | 'next'> => {
  const { id, name, memberships } = host;
  const fault = findEngineFault(host);
  const { reason, repair } = getSwarmErrorRemedy(host, null);
  // A damaged raft log may be the last copy of the swarm's state.
  const next = repair ?? readEngineLogStep(name);
  if (fault === 'MANAGER_PORT_BLOCKED')
    return { what: `a blocked port keeps ${name} out of its swarm`, cause: reason, next };
  const cause = getSwarmErrorText(host);
  if (fault !== 'CERTIFICATE_EXPIRED') return { what: `the swarm of ${name} reports an error`, cause, next };
  const leave = skep.forceLeave(toHostReference(host, allHosts), id);
  return {
    what: `the certificate of ${name} has expired`,
    cause,
    next: mutationStep('Let it leave, then join it again', withRejoin(leave, name, memberships[0]?.settings)),
  };
};

export const detectHostProblems = (
  host: Host,
  {
    usage,
    clockAheadMs,
    unreadableDisk,
  }: { usage: HostUsage | null; clockAheadMs: number | null; unreadableDisk?: UnreadableDisk | null },
  connectionGraceMs: number,
  allHosts: readonly Host[] = [],
): DetectedProblem[] => {
  const { id, name, status, report, quarantine, lastSeenAt, membership } = host;
  const coveredBy = membership ? getTopicProblemId('node', membership.nodeId) : null;
  const base = {
    topic: 'host',
    clusterId: getHostClusterId(host),
    subject: { kind: 'HOST' as const, id, name },
    since: null,
    graceMs: connectionGraceMs,
  };
  if (status === 'QUARANTINED')
    return [
      {
        ...base,
        kind: 'HOST_QUARANTINED',
        // Two machines with one key are usually copies, which both run the tasks of the node.
        severity: quarantine?.reason === 'KEY_USED_TWICE' && getHostNodeId(host) ? 'ERROR' : 'WARNING',
        what: `${name} is in quarantine`,
        since: quarantine?.at ?? null,
        cause: quarantine?.message ?? 'another machine may have the key of its agent',
        next: mutationStep(`${formatAgentCopyReset(host)}. Then release the host`, skep.releaseHost(host)),
        ...(quarantine?.reason === 'ENGINE_CHANGED' &&
          quarantine.engineId && {
            alternative: mutationStep(
              'If you reinstalled Docker, accept the new engine',
              skep.releaseHost(host, { engine: quarantine.engineId }),
            ),
          }),
        graceMs: 0,
      },
    ];
  if (host.retiredAt && (status === 'DISCONNECTED' || !report?.swarm)) return [];
  if (status === 'DISCONNECTED')
    return [
      {
        ...base,
        kind: 'AGENT_SILENT',
        severity: 'WARNING',
        what: `the agent of ${name} is not connected`,
        since: lastSeenAt,
        cause: 'its machine is off, it was stopped, or it does not reach the server',
        next: startAgentStep(name),
        coveredBy,
      },
    ];
  if (status !== 'CONNECTED' || !report) return [];
  const fault = findEngineFault(host);
  if (fault === 'ENGINE_DOWN')
    return [
      {
        ...base,
        kind: 'ENGINE_DOWN',
        severity: 'ERROR',
        what: `the engine of ${name} does not answer`,
        cause: getEngineError(report)?.message ?? 'Docker is stopped or hangs',
        next: restartEngineStep(name),
        graceMs: isEngineUnreachable(host) ? Math.min(10_000, connectionGraceMs) : connectionGraceMs,
        // An agent in a container restarts with the engine, and is back a few seconds before the engine answers.
        ownGraceMs: Math.min(10_000, connectionGraceMs),
        coveredBy,
      },
    ];
  if (fault === 'WRONG_CLOCK') return detectWrongClock(base, clockAheadMs);
  if (isSwarmError(fault))
    return [{ ...base, kind: 'SWARM_ERROR', severity: 'ERROR', ...explainSwarmError(host, allHosts) }];
  const { topic: _, ...baseWithoutTopic } = base;
  return [
    ...detectClockSkew(baseWithoutTopic, clockAheadMs),
    ...detectUnreadableDisk(baseWithoutTopic, unreadableDisk),
    ...(usage ? detectFullMemory(baseWithoutTopic, usage, host.membership?.nodeId) : []),
  ];
};
