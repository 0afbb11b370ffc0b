// Finds the cases in which a pin would make things worse, because it brings a second task to the data. Without a pin,
// that task may start empty on another node, which leaves the data intact.

import type { Hosts } from '../../../hosts/registry.ts';
import { mutationStep, type NextStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { StorageMount } from '../../../swarm/nodes/impact/local-data.ts';
import { suggestStopFirst } from '../../../swarm/nodes/impact/remedies.ts';
import { canHoldPins } from '../../../swarm/services/data/pins/hold-support.ts';
import { listCachedMounts } from '../../../swarm/services/data/service-data.ts';
import { listStartFirstMounts } from '../../../swarm/services/data/warnings/start-first-warning.ts';
import type { CachedService, SwarmState } from '../../../swarm/services/state.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { getHostPorts } from '../../../swarm/tasks/task-requirements.ts';

type Deps = { state: SwarmState };

export type PinRisk = { reason: 'START_FIRST' | 'NO_HOLD'; detail: string; nextSteps: NextStep[] };

/** Whether a second task would harm the data of the service. */
export const hasExclusiveData = ({ state }: Deps, service: CachedService): boolean =>
  listCachedMounts(service, state.tasks(service.clusterId, service.id)).some(
    ({ isExclusive, holdsData }) => isExclusive && holdsData,
  );

export const usesStartFirst = ({ updateConfig, rollbackConfig }: Service): boolean =>
  updateConfig?.order === 'start-first' || rollbackConfig?.order === 'start-first';

/** Returns the mounts on which the next update or rollback of the service would run two tasks. */
export const listMountsWithTwoWriters = ({ state }: Deps, service: CachedService): StorageMount[] =>
  usesStartFirst(service)
    ? listStartFirstMounts({
        mode: service.mode,
        mounts: listCachedMounts(service, state.tasks(service.clusterId, service.id)),
        hostPorts: getHostPorts(service.ports),
        slotCount: service.replicas ?? undefined,
      })
    : [];

export const findPinRisk = (
  deps: Deps & { hosts: Hosts },
  cluster: Cluster,
  service: CachedService,
): PinRisk | null => {
  const { name, ports } = service;
  if (listMountsWithTwoWriters(deps, service).length > 0)
    return {
      reason: 'START_FIRST',
      detail: 'uses the order start-first. With a pin, each update would run two tasks on that data',
      nextSteps: [
        suggestStopFirst(name),
        mutationStep(
          `Pin ${name} anyway, although an update can then corrupt a database`,
          skep.pinService(name),
        ),
      ],
    };
  // Swarm treats a fixed host port as a lock.
  if (canHoldPins(deps.hosts, cluster) || !hasExclusiveData(deps, service) || getHostPorts(ports).length > 0)
    return null;
  const managers = [...cluster.nodes.values()].flatMap(
    ({ id, role }) => (role === 'MANAGER' && deps.hosts.findByMember(id)?.name) || [],
  );
  return {
    reason: 'NO_HOLD',
    detail:
      'no manager’s agent is new enough and allowed to hold its pin. After a network cut, a pin would run two tasks on that data',
    nextSteps: [
      nextStep(
        'Update the agents of the managers, which must allow nodes and services',
        skep.updateAgents(managers.sort()),
      ),
      mutationStep(
        `Pin ${name} anyway, although a network cut can then corrupt a database`,
        skep.pinService(name),
      ),
    ],
  };
};
