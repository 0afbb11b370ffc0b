// Decides which data of a group has to be copied, and refuses what Skep cannot copy.
import type { VolumeDetails } from '../../../protocol/results/volumes.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { assertAllowsVolumes } from '../../hosts/agents/volume-access.ts';
import type { Host } from '../../hosts/host.ts';
import { Failure } from '../../platform/failure.ts';
import { formatNames } from '../../platform/format-names.ts';
import { type NextStep, nextStep } from '../../platform/next-step.ts';
import type { NodeObservation } from '../../swarm/clusters/observe/observation.ts';
import {
  disposableLabel,
  findLocalData,
  formatAnonymousData,
  formatLocalData,
  type HostResources,
  isSelectedByLabel,
} from '../../swarm/nodes/impact/local-data.ts';
import { listManualCopySteps } from '../../swarm/services/inventory/manual-copy.ts';
import type { MoveDeps } from './deps.ts';
import type { ClusterView, Group, Member } from './find-group.ts';
import type { PlannedMove } from './plan.ts';
import { createNotMovable } from './refusal.ts';
import { inspectVolumes } from './transfer/volume-commands.ts';

export type Source = {
  node: NodeObservation;
  host: Host;
  resources: HostResources | undefined;
  volumes: PlannedMove['volumes'];
  /** The volumes that the services mount but that do not exist yet. The target must not have them either. */
  missingVolumes: readonly string[];
};

const suggestDisposing = ({ name }: Member, mount: string): NextStep =>
  nextStep(
    `If ${name} needs none of this data, mark it as disposable`,
    sh`skep service update --label-add ${`${disposableLabel}=${mount}`} ${name}`,
  );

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

/** Scaling to 0 would delete an anonymous volume together with its task. */
const refuseAnonymousData = (
  [requested]: Group,
  member: Member,
  data: Parameters<typeof formatAnonymousData>[0],
): Failure =>
  createNotMovable(
    requested,
    member,
    `has data in an ${formatAnonymousData(data)}, which Docker deletes when it stops`,
    nextStep('Copy the data to a named volume on that node, and mount it at the same path'),
    ...(data.path === null ? [] : [suggestDisposing(member, data.path)]),
  );

/** For refusals whose advice replaces the tasks. That needs no agent that allows `volumes`, so the inventory decides. */
export const assertNoAnonymousData = async (
  { dataTracker }: MoveDeps,
  { clusterId }: ClusterView,
  group: Group,
  nodes: readonly NodeObservation[],
): Promise<void> => {
  const records = await dataTracker.readAnonymousData(clusterId, nodes);
  for (const member of group) {
    const record = records.get(member.id)?.find(({ isExempt }) => !isExempt);
    if (record) throw refuseAnonymousData(group, member, record);
  }
};

/** Returns the anonymous volumes of the group's tasks that are not disposable. */
const listAnonymousVolumes = (volumes: readonly VolumeDetails[], group: Group) =>
  volumes.flatMap(({ name, bytes, containers }) =>
    containers.flatMap(({ serviceId, path }) => {
      const member = group.find(({ id }) => id === serviceId);
      if (!member) return [];
      const isNamed = member.read.service.mounts.some(({ source }) => source === name);
      const label = member.read.service.labels.find(({ key }) => key === disposableLabel)?.value;
      return isNamed || isSelectedByLabel(label, { Target: path })
        ? []
        : [{ member, source: name, path, bytes }];
    }),
  );

/** Measures only if a size is unknown, or if a task may have filled an anonymous volume since. */
const inspectSource = async (
  deps: MoveDeps,
  hostId: string,
  group: Group,
  names: readonly string[],
  measured: PlannedMove['volumes'],
) => {
  const query = { volumes: names, serviceIds: group.map(({ id }) => id) };
  const split = (found: Awaited<ReturnType<typeof inspectVolumes>>) => ({
    hasUsernsRemap: found.hasUsernsRemap,
    anonymous: listAnonymousVolumes(
      found.volumes.filter(({ name }) => !names.includes(name)),
      group,
    ),
    volumes: found.volumes.filter(({ name }) => names.includes(name)),
  });
  const listed = split(await inspectVolumes(deps, hostId, query));
  const sizes = new Map(measured.map(({ name, bytes }) => [name, bytes]));
  if (listed.anonymous.length > 0 || listed.volumes.some(({ name }) => !sizes.has(name)))
    return split(await inspectVolumes(deps, hostId, { ...query, withSizes: true }));
  return {
    ...listed,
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

/**
 * @param target the requested node, for the recipe that copies a folder.
 * @throws Failure NOT_MOVABLE, HOST_OFFLINE, NOT_ALLOWED, or the engine's failure.
 */
export const checkSource = async (
  deps: MoveDeps,
  view: ClusterView,
  group: Group,
  { node, resources }: Pick<Source, 'node' | 'resources'>,
  { target, measuredVolumes }: { target: NodeObservation | null; measuredVolumes: PlannedMove['volumes'] },
): Promise<Source> => {
  const [requested] = group;
  const data = group.flatMap((member) =>
    findLocalData({ service: member.spec, node, slot: 1 }, resources).map((item) => ({ ...item, member })),
  );
  const distinct = [...new Map(data.map((item) => [item.source, item])).values()];
  const folder = data.find(({ kind }) => kind === 'BIND');
  if (folder) {
    await assertNoAnonymousData(deps, view, group, [node]);
    const folders = data.filter(({ kind, member }) => kind === 'BIND' && member === folder.member);
    throw createNotMovable(
      requested,
      folder.member,
      `has a host folder, which Skep cannot copy: ${formatNames(folders.map(formatLocalData), 3)}`,
      ...listManualCopySteps({
        services: group,
        data: distinct,
        sourceHostname: node.hostname,
        target: target && { hostname: target.hostname, address: target.status.address },
      }),
    );
  }
  const host = requireHost(deps, requested, node);
  assertAllowsVolumes([host]);
  const names = distinct.map(({ source }) => source);
  const found = await inspectSource(deps, host.id, group, names, measuredVolumes);
  const anonymous = found.anonymous.find(({ bytes }) => bytes !== 0);
  if (anonymous)
    throw refuseAnonymousData(group, anonymous.member, {
      ...anonymous,
      kind: 'VOLUME',
      nodeId: node.id,
      hostname: node.hostname,
    });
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
    missingVolumes: names.filter((name) => !found.volumes.some((volume) => volume.name === name)),
  };
};
