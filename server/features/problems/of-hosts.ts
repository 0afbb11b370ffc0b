// What is wrong with the hosts and nodes of a cluster, as managers and agents tell it.

import type { UnreadableDisk } from '../../../protocol/usage.ts';
import { sh } from '../../../shared/shell-word.ts';
import { getEngineError } from '../../hosts/engine-error.ts';
import { clusterOf, type Host } from '../../hosts/host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { type NextStep, nextStep } from '../../operations/next-step.ts';
import type { Cluster, ObservedNode } from '../../swarm/clusters/cluster.ts';
import { findAddressChange } from '../../swarm/clusters/health/advice.ts';
import type { HostUsage } from '../usage/usage.ts';
import { type Fact, idOf } from './problem.ts';

const nearlyFull = 0.85;
const full = 0.95;
const fullForMs = 60_000;
/** Of a disk on which nothing can be written soon. */
const fullSoonMs = 10_000;
const clockMs = 2_000;

/** Of a host or node only one thing at a time. */
const idOfOne = (topic: 'host' | 'node', id: string): string =>
  idOf({ topic, kind: 'NODE_DOWN', subject: { kind: 'NODE', id, name: '' } });

/** Its socket refuses. An engine that is only slow may wait for an election of the managers. */
const isGone = ({ report }: Host): boolean => getEngineError(report)?.code === 'ENGINE_UNREACHABLE';

const whyDown = (node: ObservedNode, host: Host | null): Pick<Fact, 'cause' | 'next'> => {
  const { id, hostname } = node;
  const back = nextStep(
    `Start ${hostname}. If it does not come back, remove it from the swarm`,
    sh`skep decommission ${id}`,
  );
  if (!host) return { cause: 'it has no agent, and its engine sends no heartbeats', next: back };
  if (host.status !== 'CONNECTED') return { cause: 'neither its agent nor its engine answers', next: back };
  const { name, report } = host;
  if (!report?.swarm)
    return {
      cause: 'its agent answers, but its engine does not',
      next: nextStep(`Restart the engine on ${name}`, 'systemctl restart docker'),
    };
  if (report.swarm.localState === 'INACTIVE')
    return {
      cause: 'its engine left the swarm',
      next: nextStep('Remove the old node. To have it back, join the host again', sh`skep node rm ${id}`),
    };
  const moved = findAddressChange({ node, host });
  if (moved)
    return {
      cause: `the other managers expect it at ${moved.old}, but its address is now ${moved.now}`,
      next: nextStep(
        'Join it again as a new node',
        sh`skep decommission ${id} && skep swarm join --host ${name} --role manager`,
      ),
    };
  return {
    cause:
      'its engine runs, but the managers do not hear from it. Its tasks may run there and on other nodes, too',
    next: nextStep('Test the ports between the hosts', sh`skep preflight ${name}`),
  };
};

/** The node that the same host is now. */
const successorOf = (cluster: Cluster, node: ObservedNode): ObservedNode | undefined =>
  node.hostId === null
    ? undefined
    : [...cluster.nodes.values()].find(
        ({ id, hostId, status }) => id !== node.id && hostId === node.hostId && status.state === 'READY',
      );

/** @param shortMs how long a lost connection is no problem */
export const factsOfNode = (
  cluster: Cluster,
  node: ObservedNode,
  hosts: Pick<Hosts, 'ofMember'>,
  shortMs: number,
): Fact[] => {
  const { id, hostname, status } = node;
  if (status.state === 'READY') return [];
  const fact = {
    topic: 'node',
    clusterId: cluster.id,
    subject: { kind: 'NODE' as const, id, name: hostname },
    since: node.downSince ? new Date(node.downSince) : null,
  };
  const host = hosts.ofMember(id);
  if (status.state !== 'DOWN') {
    // Its host says why.
    if (host && (host.status !== 'CONNECTED' || !host.report?.swarm)) return [];
    return [
      {
        ...fact,
        kind: 'NODE_DISCONNECTED',
        severity: 'WARNING',
        what: `the state of ${hostname} is unknown`,
        cause: 'the managers wait for its next heartbeat',
        next: nextStep('See it and its tasks', sh`skep node ps ${id}`),
        graceMs: shortMs,
      },
    ];
  }
  const successor = successorOf(cluster, node);
  if (successor)
    return [
      {
        ...fact,
        kind: 'NODE_STALE',
        severity: 'WARNING',
        what: `an old node of ${hostname} is still listed`,
        cause: 'the host joined again as another node',
        next: nextStep('Remove the old node', sh`skep node rm ${id}`, {
          name: 'removeNodes',
          input: { cluster: cluster.id, nodes: [id] },
        }),
        graceMs: shortMs,
      },
    ];
  return [
    {
      ...fact,
      kind: 'NODE_DOWN',
      severity: 'ERROR',
      what: `${hostname} is down`,
      ...whyDown(node, host),
      graceMs: Math.min(5_000, shortMs),
      coveredBy: host?.report?.swarm?.localState === 'ERROR' ? idOfOne('host', host.id) : null,
    },
  ];
};

const percent = (share: number): string => `${Math.floor(share * 100)} %`;

const factsOfUsage = (fact: Pick<Fact, 'clusterId' | 'subject'>, usage: HostUsage): Fact[] => {
  const { name } = fact.subject;
  const part = (
    kind: 'DISK_FULL' | 'MEMORY_FULL',
    what: string,
    used: number | null,
    total: number | null,
    next: NextStep,
  ): Fact[] => {
    const share = used !== null && total ? used / total : 0;
    if (share < nearlyFull) return [];
    const severity = kind === 'DISK_FULL' && share >= full ? 'ERROR' : 'WARNING';
    return [
      {
        ...fact,
        kind,
        severity,
        what: `the ${what} of ${name} is nearly full`,
        since: null,
        // Rounded, so that it is not another problem with each reading.
        cause: `more than ${percent(share >= full ? full : nearlyFull)} of it is in use`,
        next,
        graceMs: severity === 'ERROR' ? fullSoonMs : fullForMs,
      },
    ];
  };
  const prune = nextStep(`Free space on ${name}`, sh`skep host prune ${name}`);
  const disk = part('DISK_FULL', 'disk', usage.diskUsedBytes, usage.diskTotalBytes, prune);
  return [
    ...(disk.length > 0
      ? disk
      : part('DISK_FULL', 'inode table', usage.inodesUsed, usage.inodesTotal, prune)),
    ...part(
      'MEMORY_FULL',
      'memory',
      usage.memoryUsedBytes,
      usage.memoryTotalBytes,
      nextStep('See what uses it', sh`skep node ps ${name}`),
    ),
  ];
};

const clockFacts = (fact: Pick<Fact, 'clusterId' | 'subject'>, aheadMs: number | null): Fact[] => {
  if (aheadMs === null || Math.abs(aheadMs) < clockMs) return [];
  const { name } = fact.subject;
  const isHour = Math.abs(aheadMs) >= 3_600_000;
  return [
    {
      ...fact,
      kind: 'CLOCK_DIFFERENCE',
      severity: 'WARNING',
      what: `the clock of ${name} is ${aheadMs > 0 ? 'ahead of' : 'behind'} the server’s`,
      since: null,
      cause: isHour
        ? 'it differs by more than an hour, so certificates of the swarm are not valid there'
        : 'it differs by more than two seconds, so times in logs and events are wrong',
      next: nextStep(`Let ${name} take the time from a server`, 'timedatectl set-ntp true'),
      graceMs: fullForMs,
    },
  ];
};

const unreadableDiskFacts = (
  fact: Pick<Fact, 'clusterId' | 'subject' | 'graceMs'>,
  disk?: UnreadableDisk | null,
): Fact[] => {
  // An agent that does not see the host's folders at all was set up that way, and logs it.
  if (!disk || disk.code === 'ENOENT') return [];
  const { name } = fact.subject;
  return [
    {
      ...fact,
      kind: 'DISK_UNREADABLE',
      severity: 'NOTE',
      what: `a disk of ${name} is not monitored`,
      since: null,
      cause: `its agent cannot read ${disk.path} (${disk.code}), so there is no warning before that disk is full`,
      next: nextStep(`On ${name}, let all users enter the folders above it`, sh`namei -l ${disk.path}`),
    },
  ];
};

export const factsOfHost = (
  host: Host,
  {
    usage,
    clockAheadMs,
    unreadableDisk,
  }: { usage: HostUsage | null; clockAheadMs: number | null; unreadableDisk?: UnreadableDisk | null },
  shortMs: number,
): Fact[] => {
  const { id, name, status, report, quarantine, lastSeenAt, membership } = host;
  const coveredBy = membership ? idOfOne('node', membership.nodeId) : null;
  const fact = {
    topic: 'host',
    clusterId: clusterOf(host),
    subject: { kind: 'HOST' as const, id, name },
    since: null,
    graceMs: shortMs,
  };
  if (status === 'QUARANTINED')
    return [
      {
        ...fact,
        kind: 'HOST_QUARANTINED',
        severity: 'WARNING',
        what: `${name} is in quarantine`,
        since: quarantine?.at ?? null,
        cause: quarantine?.message ?? 'another machine may have the key of its agent',
        next: nextStep('If you know why, release it', sh`skep host release ${name}`, {
          name: 'releaseHost',
          input: { id },
        }),
        graceMs: 0,
      },
    ];
  if (status === 'DISCONNECTED')
    return [
      {
        ...fact,
        kind: 'AGENT_SILENT',
        severity: 'WARNING',
        what: `the agent of ${name} is not connected`,
        since: lastSeenAt,
        cause: 'its machine is off, it was stopped, or it does not reach the server',
        next: nextStep(`Start it on ${name}`, 'docker start skep-agent || systemctl start skep-agent'),
        coveredBy,
      },
    ];
  if (status !== 'CONNECTED' || !report) return [];
  if (!report.swarm)
    return [
      {
        ...fact,
        kind: 'ENGINE_DOWN',
        severity: 'ERROR',
        what: `the engine of ${name} does not answer`,
        cause: getEngineError(report)?.message ?? 'Docker is stopped or hangs',
        next: nextStep(`Restart it on ${name}`, 'systemctl restart docker'),
        graceMs: isGone(host) ? Math.min(10_000, shortMs) : shortMs,
        coveredBy,
      },
    ];
  const { localState, error } = report.swarm;
  if (localState === 'ERROR') {
    const isExpired = /certificate.*expired/i.test(error ?? '');
    return [
      {
        ...fact,
        kind: 'SWARM_ERROR',
        severity: 'ERROR',
        what: isExpired ? `the certificate of ${name} has expired` : `the swarm of ${name} reports an error`,
        cause: error?.split('. ')[0] || 'its engine does not say why',
        next: nextStep(
          'Let it leave, then join it again',
          sh`skep swarm leave --force --host ${name} && skep swarm join --host ${name}`,
        ),
      },
    ];
  }
  const { topic: _, ...own } = fact;
  return [
    ...clockFacts(own, clockAheadMs),
    ...unreadableDiskFacts(own, unreadableDisk),
    ...(usage ? factsOfUsage(own, usage) : []),
  ];
};
