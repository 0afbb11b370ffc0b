// Says which volumes and folders of a service are protected data that only one task may write to.
import type { Overlap } from '../../../../protocol/overlaps.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { followsPin } from '../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { type Cluster, protectsData } from '../../../swarm/clusters/cluster.ts';
import { classifyMounts, expandSource, type StorageMount } from '../../../swarm/nodes/impact/local-data.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import { toCachedImpactService } from '../../../swarm/services/impact-state.ts';
import { toSpecChange } from '../../../swarm/services/options.ts';
import type { CachedService, SwarmState } from '../../../swarm/services/state.ts';
import { isRunning, type Task } from '../../../swarm/tasks/tasks.ts';

export type MountSources = {
  state: SwarmState;
  dataTracker: Pick<DataTracker, 'listOfService'>;
  pins: Pick<PinStore, 'find'>;
};
export type HostMount = Overlap['mounts'][number];
/** `isConfirmed` is false until the host has reported that the mount is neither network storage nor a socket. */
export type ProtectedMount = HostMount & { isConfirmed: boolean };

/** The spec is used, because a service without replicas has no task. */
const listSpecMounts = ({ mounts, labels }: CachedService): StorageMount[] => {
  const { TaskTemplate, Labels }: ServiceSpec = toSpecChange({ mounts, labels });
  return classifyMounts(
    TaskTemplate?.ContainerSpec?.Mounts ?? [],
    Labels,
    TaskTemplate?.ContainerSpec?.Image,
  );
};

const trimSlashes = (source: string): string => source.replace(/\/+(?=\/|$)/g, '');

/** A placeholder such as `{{.Task.Slot}}` matches any text. */
const isMountOf = ({ kind, source }: StorageMount, mount: HostMount): boolean => {
  const [first = '', ...others] = trimSlashes(source).split(/\{\{[^}]*\}\}/);
  const actual = trimSlashes(mount.source);
  const last = others.at(-1);
  return (
    kind === mount.kind &&
    (last === undefined ? actual === first : actual.startsWith(first) && actual.endsWith(last))
  );
};

const needsOneWriter = ({ isExclusive, holdsData }: StorageMount): boolean => isExclusive && holdsData;

/** Whether the service's labels say that several tasks may write to all of these mounts. */
export const allowsSeveralWriters = (service: CachedService, mounts: readonly HostMount[]): boolean => {
  const specMounts = listSpecMounts(service);
  return mounts.every((mount) => {
    const matches = specMounts.filter((specMount) => isMountOf(specMount, mount));
    return matches.length > 0 && !matches.some(needsOneWriter);
  });
};

export const isProtected = ({ pins }: MountSources, cluster: Cluster, service: CachedService): boolean =>
  protectsData(cluster) || followsPin(service) || pins.find(cluster.id, service.name) !== null;

/** Returns those of a node's mounts that are local data with one writer. */
export const selectExclusiveMounts = (
  { state, dataTracker }: MountSources,
  service: CachedService,
  nodeId: string | null,
  mounts: readonly HostMount[],
): ProtectedMount[] => {
  const specMounts = listSpecMounts(service).filter(needsOneWriter);
  const records = dataTracker.listOfService(service.clusterId, service.id);
  // Only tasks have the options of a volume's driver.
  const taskMounts = toCachedImpactService(service, state.tasks(service.clusterId, service.id)).mounts;
  return mounts.flatMap(({ kind, source }) => {
    const specMount = specMounts.find((candidate) => isMountOf(candidate, { kind, source }));
    const isShared = records.find(
      (record) => record.nodeId === nodeId && trimSlashes(record.source) === trimSlashes(source),
    )?.isShared;
    const isDeclaredShared = taskMounts.some(
      (other) => other.source === specMount?.source && other.isDeclaredShared,
    );
    const isConfirmed = isShared === false;
    if (!specMount || (isShared ?? isDeclaredShared)) return [];
    return { kind, source, isConfirmed };
  });
};

/** Protected data on one node, and the running replicas that write to it. */
export type SharedData = { nodeId: string; hostname: string; mounts: ProtectedMount[]; tasks: Task[] };

/** Finds replicas that share protected data in the managers' tasks, so it needs nothing from their host's agent. */
export const listSharedData = (
  sources: MountSources,
  cluster: Cluster,
  service: CachedService,
): SharedData[] => {
  if ((service.replicas ?? 0) < 2 || service.mounts.length === 0 || !isProtected(sources, cluster, service))
    return [];
  const running = sources.state.tasks(cluster.id, service.id).filter(isRunning);
  return [...groupBy(running, ({ nodeId }) => nodeId ?? '')].flatMap(([nodeId, onNode]) => {
    const node = cluster.nodes.get(nodeId);
    // A start-first update runs two tasks in one slot, which ends without help.
    const tasks = [...new Map(onNode.map((task) => [task.slot, task])).values()];
    if (!node || tasks.length < 2) return [];
    const written = tasks.flatMap(({ spec, slot }) => {
      const mounts = classifyMounts(Object(spec.ContainerSpec).Mounts ?? [], {}, service.image)
        .filter(({ isExclusive }) => isExclusive)
        .map(({ kind, source }) => ({ kind, source: expandSource(source, { service, node, slot }) }))
        // A template that Skep cannot expand may give each task its own volume.
        .filter(({ source }) => !source.includes('{{'));
      return [...new Map(mounts.map((mount) => [mount.source, mount])).values()];
    });
    const common = [...groupBy(written, ({ source }) => source).values()].flatMap(
      ([, second]) => second ?? [],
    );
    const mounts = selectExclusiveMounts(sources, service, nodeId, common);
    return mounts.length > 0 ? { nodeId, hostname: node.hostname, mounts, tasks } : [];
  });
};
