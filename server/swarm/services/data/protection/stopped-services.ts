// Finds the services that a change of nodes leaves without a node, although the prediction does not: because it counts
// on a node that does not respond or that another operation takes away, or because their task has not started yet.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { warnAboutEach } from '../../../../operations/task-effect.ts';
import { catchFailure, Failure } from '../../../../platform/failure.ts';
import { formatSubject, serviceSubject } from '../../../../platform/finding.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { createEligibilityTest } from '../../../nodes/impact/cluster-model.ts';
import type { ImpactService } from '../../../nodes/impact/state.ts';
import type { IsResponding, RespondingDeps } from '../../../nodes/responding-nodes.ts';
import { createResponseCheck } from '../../../nodes/responding-nodes.ts';
import type { Task } from '../../../tasks/tasks.ts';
import { hasNotEnded, isEnding } from '../../../tasks/tasks.ts';
import { getServiceKind } from '../../kinds/service-kind.ts';
import type { ReadServices, ServiceRead } from '../../read.ts';
import type { CachedService, SwarmState } from '../../state.ts';
import type { Transition } from './cluster-states.ts';
import { getServiceIn, mayAffect } from './cluster-states.ts';

export type StoppedServiceDeps = RespondingDeps & { state: SwarmState; services: Pick<ReadServices, 'one'> };

const isDesired = (task: Task): boolean => hasNotEnded(task) && !isEnding(task);

/** Returns a test for the nodes that keep a task of the service, or can take one. */
const createPlacementTest = (
  spec: ImpactService,
  tasks: readonly Task[],
): ((node?: NodeObservation) => boolean) => {
  const isEligible = createEligibilityTest(spec);
  return (node) =>
    node?.status.state === 'READY' &&
    (node.availability === 'PAUSE'
      ? tasks.some((task) => task.nodeId === node.id && isDesired(task))
      : node.availability === 'ACTIVE' && isEligible(node));
};

/** Returns why the service has no node afterwards, or null if it has one or loses none. */
const explainStop = async (
  { before, after, changedNodeIds }: Transition,
  service: CachedService,
  tasks: readonly Task[],
  isResponding: IsResponding,
): Promise<string | null> => {
  const spec = getServiceIn(after, service, tasks);
  if (!spec || spec.slotCount === 0) return null;
  const canRunOn = createPlacementTest(spec, tasks);
  if (!changedNodeIds.some((id) => canRunOn(before.nodes.get(id)) && !canRunOn(after.nodes.get(id))))
    return null;
  const silent: string[] = [];
  for (const node of after.nodes.values()) {
    if (!canRunOn(node)) continue;
    if (await isResponding(node)) return null;
    silent.push(node.hostname);
  }
  return silent.length > 0
    ? `it can run only on ${formatNames(silent.sort(), 3)}, whose ${silent.length === 1 ? 'agent does' : 'agents do'} not respond`
    : 'no other active node matches it';
};

/** A service whose tasks find no node is down already. */
const isUp = ({ tasks }: ServiceRead): boolean =>
  tasks.some((task) => isDesired(task) && (task.nodeId !== null || !task.error)) ||
  // Swarm has yet to replace a task that it is stopping.
  (tasks.some(hasNotEnded) && !tasks.some(isDesired));

export const warnAboutStoppedServices = async (
  deps: StoppedServiceDeps,
  cluster: Cluster,
  transitions: readonly Transition[],
  skippedIds: ReadonlySet<string | null>,
): Promise<Warning[]> => {
  const isResponding = createResponseCheck(deps);
  const affected = await mapInSlices(deps.state.services(cluster.id), (service) =>
    !skippedIds.has(service.id) && transitions.some((transition) => mayAffect(transition, service))
      ? [service]
      : [],
  );
  const warnings: Warning[] = [];
  for (const service of affected.flat()) {
    const tasks = deps.state.tasks(cluster.id, service.id);
    if (getServiceKind({ service, tasks }).kind !== 'server') continue;
    let reason: string | null = null;
    for (const transition of transitions)
      reason ??= await explainStop(transition, service, tasks, isResponding);
    if (reason === null) continue;
    const read = await deps.services.one(cluster.id, service.id).catch(catchFailure);
    if (!(read instanceof Failure) && !(read && isUp(read))) continue;
    const subject = serviceSubject(
      { serviceId: service.id, name: service.name },
      `stops and stays down: ${reason}`,
    );
    const title = `${service.name} stops and stays down`;
    warnings.push({
      code: 'SERVICE_STOPS',
      message: formatSubject(subject),
      target: service.id,
      title,
      subjects: [subject],
    });
  }
  return warnAboutEach(
    warnings.map((warning) => ({ name: warning.subjects?.[0]?.name ?? '', warning })),
    ({ warning }) => warning,
    'also stay down',
  );
};
