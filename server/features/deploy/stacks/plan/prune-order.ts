// Finds the pruned services that have to go before the others are deployed, because they hold what those need. All
// other pruned services are removed last.
import type { Json } from '../../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { getDemands } from '../../../../swarm/nodes/impact/cluster-model.ts';
import { classifyMounts, disposableLabel } from '../../../../swarm/nodes/impact/local-data.ts';
import { isGlobal, toImpactService } from '../../../../swarm/nodes/impact/state.ts';
import { getReplicas } from '../../../../swarm/services/data/warnings/start-warnings.ts';
import { readServiceOptions } from '../../../../swarm/services/options.ts';
import { indexByName } from '../by-name.ts';
import { createNetworkNameResolver, type StackState } from '../stack-state.ts';
import type { StacksDeps } from './checks.ts';
import { isServiceStep, type StackStep, type StepReason } from './step.ts';

type NetworkName = (target: string) => string;

/** A program also locks a volume whose data is disposable. */
const listWrittenSources = ({ TaskTemplate, Labels }: ServiceSpec): string[] => {
  const { [disposableLabel]: _, ...labels } = Labels ?? {};
  return classifyMounts(TaskTemplate?.ContainerSpec?.Mounts ?? [], labels, TaskTemplate?.ContainerSpec?.Image)
    .filter(({ isExclusive }) => isExclusive)
    .flatMap(({ source, device }) => (device === null ? [source] : [source, device]))
    .map((source) => `${source.replace(/\/+$/, '')}/`);
};

/** The ports of a service in the host's network are unknown, so all such services may have the same. */
const listPorts = (spec: ServiceSpec, networkName: NetworkName): string[] => [
  ...readServiceOptions(spec, 'ports').ports.flatMap(({ published, protocol }) =>
    published ? [`${published}/${protocol}`] : [],
  ),
  ...(spec.TaskTemplate?.Networks ?? [])
    .map(({ Target }) => networkName(String(Target)))
    .filter((name) => name === 'host'),
];

const hasReservations = (spec: ServiceSpec): boolean =>
  getDemands({ ...toImpactService('', spec), hostPorts: [] }).length > 0;

/** Each service must have room for the tasks of all, because they compete for it. */
const mayLackRoom = (
  { explainTask }: StacksDeps,
  clusterId: string,
  steps: readonly StackStep[],
): boolean => {
  const reserving = steps.flatMap(({ id, write }) =>
    write && hasReservations(write.spec) ? [{ id, spec: write.spec }] : [],
  );
  const taskCount = reserving.reduce((sum, { spec }) => sum + getReplicas(spec), 0);
  return reserving.some(({ id, spec }) => {
    const service = toImpactService(id ?? '', spec);
    const { room, excluded } = explainTask.placement(clusterId, service, id);
    const hasFullNode = excluded.some(({ refusals }) => refusals.every(({ rule }) => rule === 'RESOURCES'));
    return room < taskCount || (isGlobal(service) && hasFullNode);
  });
};

/** Gives each such step its reason, and returns them. */
export const markEarlyRemovals = (
  deps: StacksDeps,
  clusterId: string,
  steps: readonly StackStep[],
  current: StackState,
): StackStep[] => {
  const removals = steps.filter((step) => isServiceStep(step) && step.does === 'REMOVE');
  if (removals.length === 0) return [];
  const [live, networkName] = [indexByName(current.services), createNetworkNameResolver(current)];
  const written = steps.filter((step) => isServiceStep(step) && step.write && step.does !== 'KEEP');
  /** What a service already shares with a pruned one is no obstacle. */
  const listAdded = (list: (spec: Json) => string[]): string[] =>
    written.flatMap(({ name, write }) => {
      const before = list(live.get(name)?.spec ?? {});
      return list(write?.spec ?? {}).filter((item) => !before.includes(item));
    });
  const sources = listAdded(listWrittenSources);
  const ports = new Set(listAdded((spec) => listPorts(spec, networkName)));
  const names = new Set(written.map(({ name }) => name.toLowerCase()));
  let lacksRoom: boolean | undefined;
  const findReason = (name: string, spec: ServiceSpec): StepReason | null => {
    const overlaps = (held: string): boolean =>
      sources.some((source) => source.startsWith(held) || held.startsWith(source));
    if (listWrittenSources(spec).some(overlaps)) return 'HOLDS_DATA';
    if (listPorts(spec, networkName).some((port) => ports.has(port))) return 'HOLDS_PORT';
    if (names.has(name.toLowerCase())) return 'HOLDS_NAME';
    if (!hasReservations(spec)) return null;
    lacksRoom ??= mayLackRoom(deps, clusterId, written);
    return lacksRoom ? 'HOLDS_RESOURCES' : null;
  };
  for (const step of removals) step.reason = findReason(step.name, live.get(step.name)?.spec ?? {});
  return removals.filter(({ reason }) => reason !== null);
};
