// Warns about the nodes of a maintenance that take no tasks before it starts.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Warning } from '../../../operations/operation.ts';
import { nodeSubject } from '../../../platform/finding.ts';
import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { BaselineDeps } from '../../../swarm/drain/baseline.ts';
import { suggestEndingHold } from '../../../swarm/nodes/hold-step.ts';
import { toNodeReference } from '../../../swarm/nodes/node-reference.ts';
import { getServiceKind } from '../../../swarm/services/kinds/service-kind.ts';
import { matchesAllConstraints } from '../../../swarm/tasks/constraints.ts';
import { isNodeUnavailable } from './rules.ts';

/** Returns the names of the servers that fit on this node, and on no active one. */
const listWaitingServers = (
  { state }: BaselineDeps,
  clusterId: string,
  nodes: readonly NodeObservation[],
  node: NodeObservation,
): string[] =>
  state
    .services(clusterId)
    .filter(({ replicas, constraints }) => replicas && matchesAllConstraints(constraints, node))
    .filter(({ constraints }) =>
      nodes.every((other) => other.availability === 'DRAIN' || !matchesAllConstraints(constraints, other)),
    )
    .filter(
      (service) => getServiceKind({ service, tasks: state.tasks(clusterId, service.id) }).kind === 'server',
    )
    .map(({ name }) => name)
    .sort();

export const warnOfUnavailableNodes = (
  deps: BaselineDeps,
  clusterId: string,
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Warning[] =>
  targets.filter(isNodeUnavailable).map((node) => {
    const { id, hostname, availability, status } = node;
    const reason = (status.state === 'READY' ? availability : status.state).toLowerCase();
    const title = `${hostname} takes no tasks already (${reason})`;
    const detail = 'counts as one of the nodes at the same time';
    const counts = `${title}, so it ${detail}`;
    const warning = { code: 'ALREADY_UNAVAILABLE' as const, target: id, title };
    if (availability !== 'DRAIN')
      return { ...warning, message: counts, subjects: [nodeSubject(node, detail)] };
    const waiting = listWaitingServers(deps, clusterId, nodes, node);
    const down =
      waiting.length > 0
        ? `, and ${formatNames(waiting)} ${waiting.length === 1 ? 'stays' : 'stay'} down`
        : '';
    const hold = deps.workload.checkHold(clusterId, node);
    if (hold)
      return {
        ...warning,
        message: `${counts}. ${hold.message}`,
        subjects: [nodeSubject(node, `stays drained afterwards${down}`, suggestEndingHold(hold))],
      };
    const activateStep = mutationStep(
      `Activate ${hostname}`,
      skep.activateNode(toNodeReference(node, nodes), id),
    );
    return {
      ...warning,
      message: `${counts}. It stays drained afterwards${down}, until you run: ${activateStep.command}`,
      subjects: [nodeSubject(node, `stays drained afterwards${down}`, activateStep)],
    };
  });
