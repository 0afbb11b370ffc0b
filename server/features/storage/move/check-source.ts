// Decides which data of a group has to be copied, and refuses what Skep cannot copy.

import type { VolumeDetails } from '../../../../protocol/results/volumes.ts';
import { formatNames } from '../../../../shared/format-names.ts';
import { allowsVolumes, assertAllowsVolumes } from '../../../hosts/agents/volume-access.ts';
import type { Host } from '../../../hosts/host.ts';
import { Failure } from '../../../platform/failure.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import {
  findLocalData,
  formatLocalData,
  type HostResources,
} from '../../../swarm/nodes/impact/local-data.ts';
import { findNodeReference } from '../../../swarm/nodes/node-reference.ts';
import { readFolderStates } from '../../../swarm/services/data/check-copy.ts';
import { listManualCopySteps } from '../../../swarm/services/data/manual-copy.ts';
import { assertNoAnonymousData, findAnonymousData, toAnonymousVolumes } from './anonymous-data.ts';
import type { MoveDeps } from './deps.ts';
import { type HostImages, listImages } from './downtime.ts';
import type { ClusterView, Group, Member } from './find-group.ts';
import type { UntiedGroup } from './host-constraints.ts';
import type { Measurement, PlannedMove } from './plan.ts';
import { createNotMovable } from './refusal.ts';
import { inspectVolumes } from './transfer/volume-commands.ts';

export type Source = {
  node: NodeObservation;
  host: Host;
  resources: HostResources | undefined;
  volumes: PlannedMove['volumes'];
  /** The volumes that the services mount but that do not exist yet. The target must not have them either. */
  missingVolumes: readonly string[];
  measureSeconds: number;
  images: HostImages;
};

const requireHost = ({ hosts }: MoveDeps, { name }: Member, node: NodeObservation): Host => {
  const host = hosts.findByMember(node.id);
  if (host?.status === 'CONNECTED' && node.status.state === 'READY') return host;
  const state = node.status.state === 'READY' ? 'has no connected agent' : 'is down';
  throw new Failure(
    'HOST_OFFLINE',
    `${node.hostname} has the data of ${name}, but ${state}`,
    host ? 'bring it back; see: skep problems' : 'install the agent there: skep host add --allow volumes',
  );
};

/** Measures only if a size is unknown, or if a task may have filled an anonymous volume since. */
const inspectSource = async (
  deps: MoveDeps,
  hostId: string,
  node: NodeObservation,
  group: Group,
  names: readonly string[],
  measured: Measurement,
) => {
  const query = { volumes: names, serviceIds: group.map(({ id }) => id), images: listImages(group) };
  const split = (found: Awaited<ReturnType<typeof inspectVolumes>>) => ({
    images: found.images,
    hasUsernsRemap: found.hasUsernsRemap,
    anonymous: toAnonymousVolumes(
      group,
      node,
      found.volumes.filter(({ name }) => !names.includes(name)),
    ),
    volumes: found.volumes.filter(({ name }) => names.includes(name)),
  });
  const listed = split(await inspectVolumes(deps, hostId, query));
  const sizes = new Map(measured.volumes.map(({ name, bytes }) => [name, bytes]));
  if (findAnonymousData(group, listed.anonymous) || listed.volumes.some(({ name }) => !sizes.has(name))) {
    const startMs = performance.now();
    const found = split(await inspectVolumes(deps, hostId, { ...query, withSizes: true }));
    // An agent that is too old to report images also measures anew for each volume that it exports.
    const walks = found.images ? Math.min(found.volumes.length, 1) : found.volumes.length;
    return { ...found, measureSeconds: (walks * (performance.now() - startMs)) / 1_000 };
  }
  return {
    ...listed,
    measureSeconds: measured.measureSeconds ?? 0,
    volumes: listed.volumes.map((volume) => ({ ...volume, bytes: sizes.get(volume.name) ?? null })),
  };
};

const findVolumeObstacle = (volume: VolumeDetails, group: Group): string | null => {
  if (volume.isSkepData) return 'holds the data of Skep itself';
  if (volume.driver !== 'local') return `has the driver ${volume.driver}`;
  if (volume.hasOptions) return 'has driver options, so its data is not where Docker can measure it';
  const user = volume.containers.find(
    ({ isRunning, serviceId }) => isRunning && !group.some(({ id }) => id === serviceId),
  );
  if (user) return `is also used by the container ${user.name}, which Skep does not stop`;
  return volume.bytes === null ? 'cannot be measured by Docker, so a copy could not be checked' : null;
};

type SourceOptions = {
  /** The requested node, for the recipe that copies a folder. */
  target: NodeObservation | null;
  measured: Measurement;
  /** Returns the targets that must allow volumes too, so that one refusal names all hosts. */
  listBlockedTargets(): Host[];
};

/**
 * @throws Failure NOT_MOVABLE, HOST_OFFLINE, NOT_ALLOWED, or the engine's failure.
 */
export const checkSource = async (
  deps: MoveDeps,
  view: ClusterView,
  group: UntiedGroup,
  { node, resources }: Pick<Source, 'node' | 'resources'>,
  { target, measured, listBlockedTargets }: SourceOptions,
): Promise<Source> => {
  const [requested] = group;
  const data = group.flatMap((member) =>
    findLocalData({ service: member.spec, node, slot: 1 }, resources).map((item) => ({ ...item, member })),
  );
  const distinct = [...new Map(data.map((item) => [item.source, item])).values()];
  const folder = data.find(({ kind }) => kind === 'BIND');
  if (folder) {
    assertNoAnonymousData(group, await deps.dataTracker.readAnonymousData(view.clusterId, [node]));
    const folders = data.filter(({ kind, member }) => kind === 'BIND' && member === folder.member);
    const paths = distinct.filter(({ kind }) => kind === 'BIND').map(({ source }) => source);
    const visible = target && (await readFolderStates(deps, target.id, paths));
    throw createNotMovable(
      requested,
      folder.member,
      `has a host folder, which Skep cannot copy: ${formatNames(folders.map(formatLocalData), 3)}`,
      ...listManualCopySteps({
        services: group,
        data: distinct,
        sourceHostname: node.hostname,
        target: target && {
          hostname: target.hostname,
          reference: findNodeReference(deps, target),
          address: target.status.address,
        },
        needsOverride: visible !== null && visible.size < paths.length,
      }),
    );
  }
  const host = requireHost(deps, requested, node);
  if (!allowsVolumes(host)) assertAllowsVolumes([host, ...listBlockedTargets()]);
  const names = distinct.map(({ source }) => source);
  const found = await inspectSource(deps, host.id, node, group, names, measured);
  assertNoAnonymousData(group, found.anonymous);
  if (found.hasUsernsRemap && names.length > 0)
    throw createNotMovable(
      requested,
      requested,
      `is on ${node.hostname}, whose engine uses userns-remap. A copy would have other owners`,
    );
  for (const volume of found.volumes) {
    const obstacle = findVolumeObstacle(volume, group);
    const { member = requested } = data.find(({ source }) => source === volume.name) ?? {};
    if (obstacle)
      throw createNotMovable(requested, member, `has the volume ${volume.name}, which ${obstacle}`);
  }
  return {
    node,
    host,
    resources,
    volumes: found.volumes.map(({ name, bytes }) => ({ name, bytes: bytes ?? 0 })),
    measureSeconds: found.measureSeconds,
    images: found.images,
    missingVolumes: names.filter((name) => !found.volumes.some((volume) => volume.name === name)),
  };
};
