// The pruneHosts action: frees disk space on hosts. The items are selected first, and nothing else is
// removed. With `onlyItems`, that is at most what a dry run has shown.

import * as z from 'zod';
import { findHost } from '../../../hosts/actions.ts';
import { toCommandFailure } from '../../../hosts/agents/command-result.ts';
import { getHostClusterId, getUnreachableFailure, type Host } from '../../../hosts/host.ts';
import type { Action, Run } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Warning } from '../../../operations/operation.ts';
import { mergeGuards } from '../../../operations/validation.ts';
import { Failure, invalidInput } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { WorkloadReader } from '../../../swarm/nodes/workload.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import type { ReadServices } from '../../../swarm/services/read.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import { checkDiskCommandAllowed } from './disk.ts';
import { countSkippedItems, limitToItems, type PruneItems } from './prune-items.ts';
import { checkCurrentVolumes, selectLocalVolumes, warnOfServiceVolumes } from './prune-volumes.ts';
import { type NeededResources, readRemovable, selectEndedTasks, selectRemovable } from './removable.ts';

export type PruneDeps = Pick<ClusterDeps, 'hosts' | 'agentConnections' | 'commands' | 'scopeOf'> & {
  workload: Pick<WorkloadReader, 'ofNode'>;
  services: Pick<ReadServices, 'all'>;
  state: SwarmState;
  dataTracker: DataTracker;
};

const inputSchema = z.object({
  hosts: z.array(referenceSchema).min(1).max(100),
  allImages: optional(z.boolean(), false),
  volumes: optional(z.array(referenceSchema).max(1_000), []),
  logs: optional(z.array(referenceSchema).max(1_000), []),
  onlyItems: z.array(z.string().min(1).max(64)).max(100_000).nullish(),
});
type Input = z.infer<typeof inputSchema>;

/** The items to remove from one host. */
export type HostPrune = PruneItems & {
  /** Unused volumes that the caller did not name. They are not removed. */
  unusedVolumes: string[];
  /** Set if the caller limited the items and left it out. */
  keepsBuildCache?: boolean;
  /** Explains why more than necessary is retained, or null. */
  note: string | null;
};
/** The optional fields are missing in the plans of earlier versions. */
export type PrunePlan = {
  allImages: boolean;
  isOnlyLogs?: boolean;
  /** How many of `onlyItems` can no longer be removed. */
  skippedItems?: number;
  hosts: HostPrune[];
};

/**
 * Items are removed in batches, because the engine deletes file by file. Other changes on the host wait for
 * at most one batch.
 */
const batchSize = 10;
const workTimeoutMs = 900_000;

const checkCanPrune = (
  { agentConnections }: Pick<PruneDeps, 'agentConnections'>,
  host: Host,
): Failure | null =>
  getUnreachableFailure(host, agentConnections.get(host.id) !== null) ??
  checkDiskCommandAllowed(agentConnections, host, 'FreeDisk');

const readNeededResources = async (
  { workload, services }: Pick<PruneDeps, 'workload' | 'services'>,
  host: Host,
): Promise<NeededResources> => {
  const cluster = getHostClusterId(host);
  const nodeId = host.report?.swarm?.nodeId;
  if (cluster === null || !nodeId) return { tasks: new Set(), images: [] };
  const [tasks, allServices] = await Promise.all([workload.ofNode(cluster, nodeId), services.all(cluster)]);
  return {
    tasks: new Set(tasks.map(({ id }) => id)),
    // Include the previous image, because a rollback needs it.
    images: [...allServices, ...allServices.map(({ previous }) => previous), ...tasks].flatMap(
      (item) => item?.image ?? [],
    ),
  };
};

/** @throws Failure HOST_OFFLINE, NOT_ALLOWED, or the engine's failure. */
export const planHostPrune = async (
  deps: Omit<PruneDeps, 'scopeOf'>,
  host: Host,
  { allImages, volumes, logs }: Omit<Input, 'hosts'>,
): Promise<HostPrune> => {
  const refusal = checkCanPrune(deps, host);
  if (refusal) throw refusal;
  // Read the disk first, so that the container of a task that starts now is not listed as removable.
  const removable = await readRemovable(deps.commands, host.id);
  if (logs.length > 0) {
    const containers = selectEndedTasks(removable.containers, logs);
    return {
      host: host.id,
      containers,
      images: [],
      volumes: [],
      unusedVolumes: [],
      buildCacheBytes: 0,
      note: null,
    };
  }
  let note: string | null = null;
  const needed = await readNeededResources(deps, host).catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
    note = `containers of tasks and images with a name stay, because the cluster does not answer: ${error.message}`;
    return null;
  });
  const { containers, images } = selectRemovable(removable, needed, allImages);
  const unused = await selectLocalVolumes(deps.commands, host, removable.volumes);
  // Only the containerd image store has this driver. Its shared sizes can leave out the compressed layers.
  const hasContainerdStore = host.report?.engine?.storageDriver === 'overlayfs';
  return {
    host: host.id,
    containers,
    images: hasContainerdStore ? images.map((image) => ({ ...image, includesSharedLayers: true })) : images,
    volumes: unused.filter((name) => volumes.includes(name)),
    volumeTimes: removable.volumeTimes?.filter(({ name }) => volumes.includes(name)),
    unusedVolumes: unused.filter((name) => !volumes.includes(name)),
    buildCacheBytes: removable.buildCacheBytes,
    note,
  };
};

/** A mistyped name must not pass as a service without ended tasks. */
const checkLogOwners = (
  { state }: PruneDeps,
  hosts: readonly Host[],
  plans: HostPrune[],
  names: string[],
): void => {
  const isKnown = (name: string): boolean =>
    hosts.some((host) => state.service(getHostClusterId(host) ?? '', name)?.name === name) ||
    plans.some(({ containers }) => containers.some((item) => item.name.startsWith(`${name}.`)));
  const unknown = names.filter((name) => !isKnown(name));
  if (unknown.length > 0)
    throw new Failure(
      'NOT_FOUND',
      `no service with the name ${unknown.join(', ')}`,
      'skep host df HOST lists the logs by service',
    );
};

const pruneHost = async (
  deps: PruneDeps,
  run: Run,
  plan: HostPrune,
  { allImages, isOnlyLogs }: PrunePlan,
): Promise<void> => {
  const { host, containers, images, volumes } = plan;
  const items = [
    ...containers.map(({ id, name }) => ({ kind: 'containers' as const, ref: id, name })),
    ...images.flatMap(({ refs, name }) => refs.map((ref) => ({ kind: 'images' as const, ref, name }))),
    ...volumes.map((name) => ({ kind: 'volumes' as const, ref: name, name })),
  ];
  const retained = new Set<string>();
  for (let offset = 0; offset === 0 || offset < items.length; offset += batchSize) {
    if (run.cancel.aborted) break;
    const batch = items.slice(offset, offset + batchSize);
    const getRefs = (kind: string): string[] =>
      batch.filter((item) => item.kind === kind).map(({ ref }) => ref);
    const isLast = offset + batchSize >= items.length;
    const step = `free ${offset / batchSize + 1}`;
    await run.step(step, host, async () => {
      const response = await deps.commands.execute({
        run,
        hostId: host,
        step: `${host} ${step}`,
        body: {
          kind: 'FreeDisk',
          containers: getRefs('containers'),
          images: getRefs('images'),
          volumes: getRefs('volumes'),
          buildCache: !isLast || isOnlyLogs || plan.keepsBuildCache ? 'none' : allImages ? 'all' : 'unused',
        },
        workTimeoutMs,
      });
      if (response.outcome !== 'DONE') throw toCommandFailure(response);
      for (const { name, reason } of response.result.kept) {
        retained.add(name);
        run.warn({ code: 'STAYS', message: `${name} stays: ${reason}`, target: host });
      }
    });
  }
  const startedAt = run.clock.now();
  const remaining = await readRemovable(deps.commands, host);
  const remainingRefs = new Set([...remaining.containers.map(({ id }) => id), ...remaining.volumes]);
  for (const { tags, digests, id } of remaining.images)
    for (const ref of [...tags, ...digests, id]) remainingRefs.add(ref);
  const deletedVolumes = volumes.filter((name) => !remainingRefs.has(name) && !retained.has(name));
  await deps.dataTracker.forgetVolumes(host, deletedVolumes);
  const unexpected = items.filter(({ ref }) => remainingRefs.has(ref) && !retained.has(ref));
  if (unexpected.length > 0 && !run.cancel.aborted)
    throw new Failure(
      'NOT_OBSERVED',
      `still there: ${unexpected.map(({ name }) => name).join(', ')}`,
      'run it again',
    );
  run.observed(startedAt);
  run.changed(
    host,
    items
      .filter(({ ref }) => !remainingRefs.has(ref))
      .map(({ kind, name }) => ({ path: `${kind}.${name}`, old: true, new: false })),
  );
};

export const pruneHostsMutation = defineMutation('pruneHosts', 'host:prune', inputSchema);

export const pruneHostsAction = (
  deps: PruneDeps & { clusters: Clusters; pins: PinStore },
): Action<Input, PrunePlan> => ({
  ...pruneHostsMutation,
  traits: { stackAccess: 'none' },
  writes: null,
  namedTargets: ({ hosts }) => hosts.map((name) => ({ kind: 'HOST', name })),
  resolve: async (input, requester) => {
    const isOnlyLogs = input.logs.length > 0;
    if (isOnlyLogs && (input.allImages || input.volumes.length > 0))
      throw invalidInput('input', 'logs cannot be removed together with images or volumes', 'prune twice');
    const scope = deps.scopeOf(requester);
    const found = [...new Set(input.hosts)].map((id) => findHost(deps.hosts, id, scope));
    const unlimited = await Promise.all(found.map((host) => planHostPrune(deps, host, input)));
    checkLogOwners(deps, found, unlimited, input.logs);
    const itemIds = input.onlyItems && new Set(input.onlyItems);
    const hosts = itemIds ? unlimited.map((plan) => limitToItems(plan, itemIds)) : unlimited;
    const listMissingVolumes = (plans: HostPrune[]): string =>
      input.volumes.filter((name) => !plans.some(({ volumes }) => volumes.includes(name))).join(', ');
    const missing = listMissingVolumes(unlimited);
    if (missing)
      throw new Failure(
        'NOT_FOUND',
        `no unused volume ${missing} on ${found.map(({ name }) => name).join(', ')}`,
        'skep host df HOST lists the volumes and says which are in use. Prune removes only volumes of the driver local',
      );
    const unconfirmed = listMissingVolumes(hosts);
    if (unconfirmed)
      throw new Failure(
        'NOT_FOUND',
        `volume ${unconfirmed} was created or changed after the preview`,
        'check what it contains, then try again',
      );
    const skippedItems = itemIds ? countSkippedItems(hosts, itemIds) : 0;
    const clusters = new Set(found.map(getHostClusterId));
    return {
      clusterId: clusters.size === 1 ? ([...clusters][0] ?? null) : null,
      plan: { allImages: input.allImages, isOnlyLogs, skippedItems, hosts },
      targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
      locks: found.map(({ id }) => `disk:${id}`),
    };
  },
  isReachable: async ({ hosts }) => hosts.every(({ host }) => deps.agentConnections.get(host) !== null),
  validate: async ({ hosts, skippedItems = 0 }) => {
    for (const { host: id } of hosts) {
      const host = deps.hosts.find(id);
      const refusal = host ? checkCanPrune(deps, host) : new Failure('NOT_FOUND', `no host ${id}`);
      if (refusal) throw refusal;
    }
    const warnings: Warning[] = hosts.flatMap(({ host, note }) =>
      note === null ? [] : [{ code: 'CLUSTER_NOT_ASKED', message: note, target: host }],
    );
    if (skippedItems > 0)
      warnings.push({
        code: 'ITEMS_SKIPPED',
        message: `skipped ${skippedItems} of the listed items: changed, in use or gone since the preview`,
        target: null,
      });
    return {
      guards: mergeGuards(
        hosts.flatMap((plan) => checkCurrentVolumes(deps, deps.hosts.find(plan.host), plan.volumes)),
      ),
      warnings: [
        ...warnings,
        ...hosts.flatMap((plan) => warnOfServiceVolumes(deps, deps.hosts.find(plan.host), plan.volumes)),
      ],
    };
  },
  execute: (run, plan) =>
    run.forEachTarget(
      async ({ id }) => {
        const hostPlan = plan.hosts.find(({ host }) => host === id);
        if (hostPlan) await pruneHost(deps, run, hostPlan, plan);
      },
      { parallel: true },
    ),
});
