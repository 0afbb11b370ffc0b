// Detects holds of pins that do not end, pins that no agent holds, and services that a hold has left stopped.

import { followsPin, pinLabelValue, toPinLabel } from '../../../../shared/service-pins.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { formatList } from '../../../../shared/wording.ts';
import { listAllowSteps } from '../../../hosts/agents/allow-hint.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { nextStep } from '../../../platform/next-step.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { compareVersions } from '../../../swarm/clusters/managers/suitable-managers.ts';
import { toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import { toGraceSeconds } from '../../../swarm/services/data/old-task-reader.ts';
import { listTasksStoppedByHold } from '../../../swarm/services/data/pins/hold-rejections.ts';
import { canHoldPins } from '../../../swarm/services/data/pins/hold-support.ts';
import { listHeldNodes } from '../../../swarm/services/data/pins/hold-wait.ts';
import type { CachedService, SwarmState } from '../../../swarm/services/state.ts';
import { formatStopTask } from '../../../swarm/tasks/container-commands.ts';
import { hasNotEnded } from '../../../swarm/tasks/tasks.ts';
import type { Usage } from '../../inspect/usage/usage.ts';
import { suggestAgentUpdate } from './detect-outdated-agents.ts';
import type { DetectedProblem } from './problem.ts';

type Sources = {
  hosts: Hosts;
  state: SwarmState;
  usage: Pick<Usage, 'getHostTasks'>;
  serverVersion: string;
  connectionGraceMs: number;
};

/** The agents release a pin at the latest 10 seconds after the grace period, unless a task is still stopping. */
const releaseMarginMs = 30_000;

const listManagerHosts = ({ hosts }: Sources, { nodes }: Cluster): Host[] =>
  [...nodes.values()].flatMap(({ id, role }) => {
    const host = role === 'MANAGER' ? hosts.findByMember(id) : null;
    return host && !host.revokedAt ? host : [];
  });

/** The managers know no more of an orphaned, rejected or deleted task, but the host's agent reports its container. */
const listBlockingContainers = (
  { hosts, state, usage }: Sources,
  service: CachedService,
  node: ObservedNode,
): { taskId: string; name: string }[] => {
  const tasks = state.tasks(service.clusterId, service.id).filter(({ nodeId }) => nodeId === node.id);
  const reportedIds = [...usage.getHostTasks(hosts.findByMember(node.id)?.id ?? '')].flatMap(
    ([taskId, { serviceName }]) => (serviceName === service.name ? taskId : []),
  );
  return [...new Set([...tasks.filter(hasNotEnded).map(({ id }) => id), ...reportedIds])].map((taskId) => ({
    taskId,
    name: tasks.find(({ id }) => id === taskId)?.containerId?.slice(0, 12) ?? `of task ${taskId}`,
  }));
};

const describeStuckHold = (
  sources: Sources,
  { nodes }: Cluster,
  service: CachedService,
  node: ObservedNode,
): Pick<DetectedProblem, 'cause' | 'next' | 'alternative'> => {
  const { hostname } = node;
  const containers = listBlockingContainers(sources, service, node);
  const label = `${toPinLabel(service.name)}=${pinLabelValue}`;
  const release = sh`docker node update --label-add ${label} ${toNodeReference(node, nodes)}`;
  if (containers.length === 0)
    return {
      cause: `${hostname} is Ready, but no manager’s agent has released the pin, and Skep could not confirm that the old container has stopped`,
      next: nextStep(
        `Check on ${hostname} that no container of ${service.name} runs`,
        sh`docker ps --filter ${`label=com.docker.swarm.service.name=${service.name}`}`,
      ),
      alternative: nextStep('If none runs, release the pin on a manager', release),
    };
  const names = formatList(containers.map(({ name }) => name));
  return {
    cause: `the old ${containers.length === 1 ? `container ${names} has` : `containers ${names} have`} not stopped on ${hostname}, although the grace period is over. A new task would write to the same data`,
    next: nextStep(
      `Run this on ${hostname}`,
      containers.map(({ taskId }) => formatStopTask(taskId, toGraceSeconds(service))).join('; '),
    ),
    alternative: nextStep('If the pin is still held after that, release it on a manager', release),
  };
};

const detectStuckHolds = (sources: Sources, cluster: Cluster, service: CachedService): DetectedProblem[] =>
  listHeldNodes(cluster.nodes, service)
    .filter(({ status }) => status.state === 'READY')
    .map((node) => ({
      topic: `pin-hold-${node.id}`,
      kind: 'PIN_HOLD_STUCK',
      severity: 'ERROR',
      clusterId: cluster.id,
      subject: { kind: 'SERVICE', id: service.id, name: service.name },
      what: `the pin of ${service.name} is still held on ${node.hostname}`,
      summary: `its pin is still held on ${node.hostname}`,
      since: null,
      graceMs: toGraceSeconds(service) * 1_000 + releaseMarginMs,
      ...describeStuckHold(sources, cluster, service, node),
    }));

const detectMissingHolder = (sources: Sources, cluster: Cluster): DetectedProblem[] => {
  const { id, name, adoptedAt } = cluster;
  if (adoptedAt === null || canHoldPins(sources.hosts, cluster)) return [];
  const managers = listManagerHosts(sources, cluster);
  const outdated = managers.filter(
    ({ report }) => report && compareVersions(report.agentVersion, sources.serverVersion) < 0,
  );
  const next = outdated.length > 0 ? suggestAgentUpdate(outdated) : listAllowSteps(managers, ['HoldPins'])[0];
  // The agents that allow it are quarantined, which is a problem of its own.
  if (!next) return [];
  return [
    {
      kind: 'PINS_NOT_HELD',
      severity: 'WARNING',
      clusterId: id,
      subject: { kind: 'CLUSTER', id, name },
      what: `no agent holds the pins of ${name}`,
      since: null,
      graceMs: sources.connectionGraceMs,
      cause: `the agents of its managers ${outdated.length > 0 ? 'are too old' : 'do not allow it'}. When a node returns from a network cut, Docker can run two tasks of a pinned service on the same data, which can corrupt a database`,
      next: { ...next, text: next.text.replace(/^./, (letter) => letter.toUpperCase()) },
    },
  ];
};

export const detectPinHoldProblems = (sources: Sources, cluster: Cluster): DetectedProblem[] => {
  const pinned = sources.state.services(cluster.id).filter(followsPin);
  return [
    ...pinned.flatMap((service) => detectStuckHolds(sources, cluster, service)),
    ...(pinned.length > 0 ? detectMissingHolder(sources, cluster) : []),
  ];
};

/** Adds the hold to the problem of a service that Swarm has given up because of it. */
export const explainStopByHold = (
  sources: Sources,
  cluster: Cluster,
  finding: DetectedProblem,
): DetectedProblem => {
  const service = sources.state.service(cluster.id, finding.subject.id);
  const tasks = sources.state.tasks(cluster.id, finding.subject.id);
  if (!service || listTasksStoppedByHold({ service, tasks }).length === 0) return finding;
  const mayRestart = listManagerHosts(sources, cluster).some(({ report }) =>
    report?.allow.includes('UpdateService'),
  );
  const summary = 'the hold of its pin used up a restart attempt';
  const explanation = {
    summary,
    cause: `Docker does not restart it, because ${summary}${mayRestart ? '' : '. Skep cannot restart it, because no manager’s agent allows changes of services'}`,
    next: nextStep(
      mayRestart ? 'Skep restarts it once its pin is released. If not, run on a manager' : 'Run on a manager',
      sh`docker service update --force ${service.name}`,
    ),
  };
  return {
    ...finding,
    ...explanation,
    ...(finding.stackExplanation && { stackExplanation: explanation }),
    // The restart takes a few seconds, and needs no alarm.
    ...(mayRestart && { since: null, graceMs: releaseMarginMs }),
  };
};
