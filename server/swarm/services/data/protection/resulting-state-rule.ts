// The shared rule that checks the state after a request, also together with the requests of the other open operations.
// It only adds warnings, which the rules of a protected cluster then refuse.

import type { Guard, Warning } from '../../../../operations/operation.ts';
import type { Operations } from '../../../../operations/operations.ts';
import type { Rule } from '../../../../operations/rules.ts';
import { isDataGuard } from '../../../../operations/validation.ts';
import type { Cluster, ObservedNode } from '../../../clusters/cluster.ts';
import type { Clusters } from '../../../clusters/registry.ts';
import { hasLeft } from '../../../membership/cleanup.ts';
import type { ClusterState } from './cluster-states.ts';
import { applyRequests, toTransition } from './cluster-states.ts';
import type { ExposureDeps } from './exposed-data.ts';
import { warnAboutExposedData } from './exposed-data.ts';
import { withRoom } from './free-room.ts';
import { listLineage, listServicesToStop, registerRequest } from './open-requests.ts';
import type { StoppedServiceDeps } from './stopped-services.ts';
import { warnAboutStoppedServices } from './stopped-services.ts';
import { warnAboutVanishedData } from './vanished-data.ts';

type Deps = ExposureDeps &
  StoppedServiceDeps & { clusters: Clusters; operations: () => Pick<Operations, 'listOpen'> };

const listServiceIds = (findings: readonly (Guard | Warning)[]): (string | null)[] =>
  findings.flatMap(({ subjects = [] }) => subjects.map(({ id }) => id));

/** A node whose host has left or joined again never returns. */
const toObservedState = (deps: Deps, { nodes }: Cluster): ClusterState => {
  const isGone = ({ id, status }: ObservedNode): boolean => status.state === 'DOWN' && hasLeft(deps, id);
  const hasGoneNodes = [...nodes.values()].some(isGone);
  return {
    nodes: hasGoneNodes ? new Map([...nodes].filter(([, node]) => !isGone(node))) : nodes,
    services: new Map(),
  };
};

export const createResultingStateRule = (deps: Deps): Rule => ({
  validate: async (operation, _writes, { guards = [], warnings = [], effect }) => {
    const cluster = deps.clusters.find(operation.clusterId ?? '');
    const requested = effect?.requested;
    if (!cluster || !requested) return {};
    const open = deps.operations().listOpen();
    const others = registerRequest(open, cluster, operation, requested);
    if (listLineage(open, operation).some(({ traits }) => traits?.checksDataItself)) return {};
    const isFull = cluster.protection === 'FULL';
    const hasMounts = deps.state.services(cluster.id).some(({ mounts }) => mounts.length > 0);
    if (!isFull && !hasMounts && !requested.services) return {};

    // Another operation may still fail, so the request has to be safe with and without it.
    const observed = toObservedState(deps, cluster);
    const expected = applyRequests(deps.hosts, observed, others);
    const transitions = await withRoom(
      deps,
      cluster,
      [...new Set([observed, expected])].map((state) => toTransition(deps.hosts, state, requested)),
    );
    const vanished = await warnAboutVanishedData(deps, cluster, {
      transitions,
      newServices: requested.newServices,
    });

    const settledIds = requested.settledServiceIds ?? [];
    const predicted = [
      ...guards.filter(isDataGuard),
      ...[...warnings, ...effect.warnings].filter(({ dataRisk }) => dataRisk),
    ];
    const exposed = await warnAboutExposedData(
      deps,
      cluster,
      transitions,
      new Set([...settledIds, ...listServiceIds(predicted)]),
    );
    if (!isFull || !requested.nodes) return { warnings: [...vanished, ...exposed] };

    const predictedStops = (effect.analysis?.services ?? []).filter(({ staysDown }) => staysDown);
    const skippedIds = new Set([
      ...settledIds,
      ...listServicesToStop(others),
      ...predictedStops.map(({ serviceId }) => serviceId),
    ]);
    return {
      warnings: [
        ...vanished,
        ...exposed,
        ...(await warnAboutStoppedServices(deps, cluster, transitions, skippedIds)),
      ],
    };
  },
});
