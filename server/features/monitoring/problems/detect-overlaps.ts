// Lists each stored overlap on protected data, until a user dismisses it.
import { formatNames } from '../../../../shared/format-names.ts';
import { formatTime } from '../../../../shared/format-time.ts';
import { followsPin } from '../../../../shared/service-pins.ts';
import { formatTimeSpan } from '../../../../shared/time-span.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import {
  formatNextStep,
  mutationStep,
  type NextStep,
  nextStep,
  viewStep,
} from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { formatMount } from '../../../swarm/nodes/impact/local-data.ts';
import { toGraceSeconds } from '../../../swarm/services/data/old-task-reader.ts';
import { canHoldPins } from '../../../swarm/services/data/pins/hold-support.ts';
import type { CachedService, SwarmState } from '../../../swarm/services/state.ts';
import { type Incident, listIncidents } from '../overlaps/incidents.ts';
import { allowsSeveralWriters } from '../overlaps/protected-mounts.ts';
import type { OverlapStore } from '../overlaps/store.ts';
import { type DetectedProblem, getProblemId, getTopicProblemId } from './problem.ts';

type Sources = {
  overlaps: Pick<OverlapStore, 'list'>;
  state: SwarmState;
  clusters: Pick<Clusters, 'find'>;
  hosts: Pick<Hosts, 'findByMember'>;
};
type Diagnosis = { reason: string; cure?: NextStep | undefined };

/** An agent reports an open overlap before the managers' tasks show it as TWO_WRITERS. */
const openGraceMs = 5_000;
/** How long Swarm waits for an old task to stop (swarmkit manager/orchestrator/restart, defaultOldTaskTimeout). */
const swarmWaitSeconds = 60;

const getTopic = ({ incidentId }: Incident): string => `overlap-${incidentId}`;
export const getIncidentProblemId = (incident: Incident): string =>
  getTopicProblemId(getTopic(incident), incident.serviceId);

const diagnoseSuccessor = (
  { hosts, state }: Sources,
  cluster: Cluster,
  service: CachedService,
): Diagnosis => {
  const { id, name, updateConfig } = service;
  if (updateConfig?.order === 'start-first') {
    // Swarm starts the waiting task of an unfinished update as soon as the order changes, which is another overlap.
    const isWaiting = state
      .tasks(cluster.id, id)
      .some((task) => task.state === 'PENDING' && task.desiredState === 'RUNNING');
    const text = 'To prevent that, use the order stop-first, also in its stack file';
    return {
      reason: 'its updates start the new task before they stop the old task',
      cure: isWaiting ? undefined : mutationStep(text, skep.useStopFirst(name), cluster.id),
    };
  }
  const reason = `the new task started before the old task had stopped, as when a node returns after it was Down${toGraceSeconds(service) > swarmWaitSeconds ? ', a shutdown outlasts Swarm’s wait of one minute,' : ''} or an update uses start-first`;
  if (!canHoldPins(hosts, cluster))
    return {
      reason,
      cure: viewStep(
        'To make the new task wait, update the managers’ agents and allow them the group nodes',
        skep.listHosts(),
      ),
    };
  if (!followsPin(service))
    return {
      reason,
      cure: mutationStep(`To make the new task wait, pin ${name}`, skep.pinService(name), cluster.id),
    };
  return {
    reason,
    cure: nextStep(
      'To make Swarm itself wait for the old task, publish a fixed port in host mode, which works as a lock',
    ),
  };
};

const diagnose = (sources: Sources, cluster: Cluster, { relation, serviceId }: Incident): Diagnosis => {
  const service = sources.state.service(cluster.id, serviceId);
  if (relation === 'RECREATED')
    return {
      reason: 'the service was created again while its old task was still stopping',
      cure: nextStep(
        'To prevent that, wait until the old tasks have stopped before you deploy a removed service',
      ),
    };
  if (relation === 'SUCCESSOR')
    return service
      ? diagnoseSuccessor(sources, cluster, service)
      : { reason: 'the new task started before the old task had stopped' };
  const reason = 'several replicas ran on one node';
  // The limit would block every start-first update.
  if (!service || service.maxReplicasPerNode === 1 || service.updateConfig?.order === 'start-first')
    return { reason };
  const input = { service: service.id, maxReplicasPerNode: 1 };
  const command = skep.updateService(service.name, { 'replicas-max-per-node': 1 }, input);
  return {
    reason,
    cure: mutationStep('To prevent that, allow one replica on each node', command, cluster.id),
  };
};

const formatPeriod = ({ startedAtMs, endedAtMs, isOpen, periodCount }: Incident): string => {
  const start = formatTime(startedAtMs);
  if (periodCount > 1) return `${periodCount} times since ${start}`;
  if (isOpen) return `since ${start}`;
  if (endedAtMs === null) return `at ${start}, for an unknown time`;
  const durationMs = endedAtMs - startedAtMs;
  return `at ${start}, for ${durationMs < 1_000 ? 'less than a second' : formatTimeSpan(durationMs)}`;
};

const toFinding = (sources: Sources, cluster: Cluster, incident: Incident): DetectedProblem => {
  const { serviceId, serviceName: name, hostname, stack, isOpen, startedAtMs } = incident;
  const data = `${formatNames(incident.mounts.map(formatMount), 3)} on ${hostname}`;
  const { reason, cure } = diagnose(sources, cluster, incident);
  const facts = `both ${isOpen ? 'have run' : 'ran'} ${formatPeriod(incident)}: ${reason}. This can corrupt a database, and the damage may show only after a minute, or much later`;
  const next = mutationStep(
    `${isOpen ? 'When only one task is left, check' : 'Check'} the data of ${name}. If it is damaged, restore a backup from before ${formatTime(startedAtMs)}. Then dismiss this problem`,
    skep.dismissProblem(getIncidentProblemId(incident)),
  );
  const briefCause = cure ? `${facts}. ${cure.text}` : facts;
  const summary = `two tasks ${isOpen ? 'write' : 'wrote'} to its data at the same time`;
  return {
    kind: 'VOLUME_OVERLAP',
    topic: getTopic(incident),
    severity: 'ERROR',
    clusterId: cluster.id,
    subject: { kind: 'SERVICE', id: serviceId, name },
    what: `two tasks of ${name} ${isOpen ? 'write' : 'wrote'} to the ${data} at the same time`,
    summary,
    since: new Date(startedAtMs),
    graceMs: isOpen ? openGraceMs : 0,
    cause: briefCause,
    ...(cure?.command && { cause: `${facts}. ${formatNextStep(cure)}`, briefCause, precaution: cure }),
    next,
    // The problem outlasts its service, and the cure may be a command for the whole cluster.
    ...(stack && { stack, stackExplanation: { summary, cause: briefCause, next } }),
  };
};

/** @param findings while one of them says how to stop the second writer, it stands for the open overlap too. */
export const detectOverlaps = (sources: Sources, findings: readonly DetectedProblem[]): DetectedProblem[] =>
  listIncidents(sources.overlaps.list()).flatMap((incident) => {
    const cluster = sources.clusters.find(incident.clusterId);
    const service = incident.isOpen && sources.state.service(incident.clusterId, incident.serviceId);
    // `followTasks` is about to drop such an overlap.
    if (!cluster || (service && allowsSeveralWriters(service, incident.mounts))) return [];
    const current =
      incident.isOpen &&
      findings.find(({ kind, subject }) => kind === 'TWO_WRITERS' && subject.id === incident.serviceId);
    return { ...toFinding(sources, cluster, incident), ...(current && { coveredBy: getProblemId(current) }) };
  });
