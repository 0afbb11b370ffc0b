// Finds the services that wait for a node, and that a change of labels or roles leaves without any that matches.

import { formatNames } from '../../../shared/format-names.ts';
import type { Warning } from '../../operations/operation.ts';
import { getNames, listSubjects, suggestPlacement, warnIfAny } from '../../operations/task-effect.ts';
import { serviceSubject } from '../../platform/finding.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { matchesAllConstraints } from '../tasks/constraints.ts';
import type { ClusterModel } from './impact/cluster-model.ts';

type StrandedService = { serviceId: string; name: string };

/**
 * The availability does not count, because a drained node is what such a service waits for.
 * @param changed the nodes that change, as they are afterwards.
 */
export const listStrandedServices = (
  { state, waitingTasks }: ClusterModel,
  changed: readonly NodeObservation[],
): StrandedService[] => {
  if (waitingTasks.size === 0) return [];
  const changedById = new Map(changed.map((node) => [node.id, node]));
  const before = state.nodes.filter(({ status }) => status.state !== 'DOWN');
  const after = before.map((node) => changedById.get(node.id) ?? node);
  return [...waitingTasks.keys()].flatMap(({ spec, tasks }) => {
    const matches = (node: NodeObservation): boolean => matchesAllConstraints(spec.constraints, node);
    const isStranded = tasks.length === 0 && before.some(matches) && !after.some(matches);
    return isStranded ? [{ serviceId: spec.id, name: spec.name }] : [];
  });
};

export const warnAboutStranded = (services: readonly StrandedService[]): Warning[] => {
  const title = `no node would match the constraints of ${formatNames(getNames(services), 3)}`;
  return warnIfAny('UNPLACEABLE', services, title, {
    title,
    subjects: listSubjects(services, (service) =>
      serviceSubject(service, 'waits for a node that would no longer match it', suggestPlacement(service)),
    ),
  });
};
