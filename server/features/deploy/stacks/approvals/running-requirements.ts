// Lists what the running stacks of a cluster need.

import { groupBy } from '../../../../../shared/group-by.ts';
import type { Actor } from '../../../../audit/actor.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import { queryManager } from '../../../../swarm/clusters/managers/query-manager.ts';
import type { StacksDeps } from '../plan/checks.ts';
import { readClusterState } from '../plan/plan-stack.ts';
import { parseDeployedService } from '../stack-state.ts';
import { listRequirements, type Requirement } from './requirements.ts';

/** @throws Failure if a read fails. */
export const readRunningRequirements = async (
  deps: StacksDeps,
  actor: Actor,
  clusterId: string,
  isSelected: (stack: string) => boolean,
): Promise<Requirement[]> => {
  const [{ objects, allServices }, response] = await Promise.all([
    readClusterState(deps, clusterId, ''),
    queryManager(deps, clusterId, { kind: 'ReadServices', ofService: null }),
  ]);
  const deployed = await mapInSlices(response.services, (service) => parseDeployedService(service));
  const stacks = [...groupBy(deployed, ({ stack }) => stack)]
    .flatMap(([name, services]) => (name !== null && isSelected(name) ? [{ name, services }] : []))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const lists = await mapInSlices(stacks, ({ name, services }) => {
    services.sort((a, b) => (a.name < b.name ? -1 : 1));
    const state = { objects: { ...objects, services }, allServices };
    return listRequirements(deps, actor, clusterId, { name, services }, state);
  });
  return lists.flat();
};
