// GraphQL types for the disk usage of hosts, and the pruneHosts mutation.

import { builder } from '../../../../graphql/builder.ts';
import type { Host } from '../../../../hosts/host.ts';
import { HostRef } from '../../../../hosts/schema/host.ts';
import { payloadMutation } from '../../../../operations/schema/operation-mutation.ts';
import { canUpdateSafely, minFreeBytes } from '../diagnose-disk.ts';
import { type DiskCategory, getDockerBytes, type HostDisk, readHostDisk } from '../disk.ts';
import { type HostLogs, type LogUsage, readLogSizes, summarizeLogs } from '../log-usage.ts';
import type { HostPrune, PrunePlan } from '../prune.ts';
import { pruneHostsMutation } from '../prune.ts';
import { listItemIds } from '../prune-items.ts';

const DiskPartRef = builder.objectRef<DiskCategory>('DiskPart').implement({
  description: 'A row of `docker system df`.',
  fields: (t) => ({
    total: t.exposeInt('total'),
    active: t.exposeInt('active', { description: 'Number in use.' }),
    bytes: t.exposeFloat('bytes'),
    reclaimableBytes: t.exposeFloat('reclaimableBytes', { description: 'Used by nothing.' }),
  }),
});
const HostVolumeRef = builder.objectRef<HostDisk['volumes']['named'][number]>('HostVolume').implement({
  description: 'A volume on a host.',
  fields: (t) => ({
    name: t.exposeString('name'),
    bytes: t.exposeFloat('bytes', { nullable: true, description: 'Null: its driver cannot tell.' }),
    inUse: t.exposeBoolean('isUsed', { description: 'A container has it, running or not.' }),
  }),
});
const LogUsageRef = builder.objectRef<LogUsage & { host: Host }>('LogUsage').implement({
  description:
    'The logs of a service’s containers on a host, or of one container that belongs to no service.',
  fields: (t) => ({
    name: t.exposeString('name', { description: 'Of the service or container.' }),
    isService: t.exposeBoolean('isService'),
    containers: t.int({ description: 'Also stopped ones.', resolve: ({ containers }) => containers.length }),
    bytes: t.exposeFloat('bytes', {
      nullable: true,
      description: 'An estimate. Null: the log is compressed, or its driver is not json-file.',
    }),
    reclaimableBytes: t.exposeFloat('reclaimableBytes', { description: 'The part in stopped containers.' }),
    isExtrapolated: t.exposeBoolean('isExtrapolated', {
      description: 'The log is too long to count, so `bytes` assumes a steady rate and can be far off.',
    }),
    isRotated: t.exposeBoolean('isRotated', {
      description: 'Whether the logs of its running containers have a size limit, or of all if none runs.',
    }),
    isSafeToUpdate: t.boolean({
      description:
        'Whether updating the service to limit its logs only restarts its tasks. False for jobs, services with local data, host access or driver options, and on a disk without room for a new task.',
      resolve: ({ name, isService, host }, _, context) => {
        const { diskUsedBytes, diskTotalBytes } = context.usage.getHostUsage(host.id) ?? {};
        const hasRoom = !diskTotalBytes || diskTotalBytes - (diskUsedBytes ?? 0) >= minFreeBytes;
        return isService && hasRoom && canUpdateSafely(context, host, name);
      },
    }),
  }),
});
const HostLogsRef = builder.objectRef<HostLogs & { host: Host }>('HostLogs').implement({
  description: 'Disk space that the logs of containers use on a host.',
  fields: (t) => ({
    bytes: t.exposeFloat('bytes'),
    byService: t.field({
      type: [LogUsageRef],
      description: 'The largest first.',
      resolve: ({ owners, host }) => owners.map((owner) => ({ ...owner, host })),
    }),
    omittedContainers: t.exposeInt('omitted', { description: 'Only the newest 5,000 are measured.' }),
  }),
});
const HostDiskRef = builder.objectRef<HostDisk & { host: Host }>('HostDisk').implement({
  description: 'Disk space that Docker uses on a host, as in `docker system df`.',
  fields: (t) => ({
    images: t.expose('images', { type: DiskPartRef }),
    containers: t.expose('containers', { type: DiskPartRef }),
    volumes: t.expose('volumes', { type: DiskPartRef }),
    buildCache: t.expose('buildCache', { type: DiskPartRef }),
    allVolumes: t.field({
      type: [HostVolumeRef],
      description: 'The largest first.',
      resolve: ({ volumes }) => volumes.named,
    }),
    containerLogs: t.field({
      type: HostLogsRef,
      nullable: true,
      description:
        'Estimated from short reads of each log, which can take a minute. Null if the agent is too old or does not allow ReadLogSizes.',
      extensions: { cost: 1_000 },
      resolve: async (disk, _, { commands, usage }) => {
        const sizes = await readLogSizes(commands, disk.host);
        const usedBytes = usage.getHostUsage(disk.host.id)?.diskUsedBytes ?? Number.POSITIVE_INFINITY;
        return sizes && { ...summarizeLogs(sizes, usedBytes - getDockerBytes(disk)), host: disk.host };
      },
    }),
  }),
});
builder.objectField(HostRef, 'disk', (t) =>
  t.field({
    type: HostDiskRef,
    nullable: true,
    description:
      'Read live. The engine walks each volume, which takes minutes if they are large. Null, with an error, if the read fails.',
    extensions: { cost: 5_000 },
    resolve: async (host, _, context) => ({ ...(await readHostDisk(context, host)), host }),
  }),
);

const PrunedImageRef = builder.objectRef<HostPrune['images'][number]>('PrunedImage').implement({
  description: 'An image that pruning removes.',
  fields: (t) => ({
    name: t.exposeString('name', { description: 'Its id, if it has no name.' }),
    tags: t.stringList({
      description: 'All of them are removed.',
      resolve: ({ refs }) => refs.filter((ref) => !/@|^sha256:/.test(ref)),
    }),
    bytes: t.exposeFloat('bytes', {
      description: 'Without layers that other images share, unless `includesSharedLayers`.',
    }),
    includesSharedLayers: t.boolean({
      description:
        'Whether `bytes` may count layers that stay: before Engine 23.0, and with the containerd image store.',
      resolve: ({ includesSharedLayers }) => includesSharedLayers ?? false,
    }),
  }),
});
const HostPruneRef = builder.objectRef<HostPrune>('HostPrune').implement({
  description: 'What pruneHosts removes of a host.',
  fields: (t) => ({
    host: t.exposeID('host'),
    containers: t.stringList({ resolve: ({ containers }) => containers.map(({ name }) => name) }),
    images: t.expose('images', { type: [PrunedImageRef] }),
    volumes: t.exposeStringList('volumes'),
    itemIds: t.idList({
      description: 'Identifies these containers, images, volumes and the build cache, for `onlyItems`.',
      resolve: listItemIds,
    }),
    unusedVolumes: t.exposeStringList('unusedVolumes', {
      description: 'No container has them, and you did not name them: they stay.',
    }),
    buildCacheBytes: t.exposeFloat('buildCacheBytes', {
      nullable: true,
      description: 'At most so much build cache. Null: engines before 23.0 cannot tell.',
    }),
  }),
});

payloadMutation(pruneHostsMutation, {
  description:
    'Removes stopped containers, unused images and build cache from hosts, as `docker system prune`. Kept: containers in the task history, images of the cluster’s services, also those of their previous version, images of Skep, and volumes that you do not name. Codes: NOT_FOUND, HOST_OFFLINE, NOT_ALLOWED.',
  fields: (t) => ({
    hosts: t.idList({ required: true, description: 'Up to 100 ids.' }),
    allImages: t.boolean({
      description:
        'Also remove unused images that have a tag, as `docker system prune --all`. Default false.',
    }),
    volumes: t.stringList({
      description: 'Names of unused volumes to remove, with their data. Others stay.',
    }),
    logs: t.stringList({
      description:
        'Names of services. Removes only their stopped containers, with their logs, also those in the task history.',
    }),
    onlyItems: t.idList({
      description:
        'The `itemIds` of a dry run: what it did not list stays, also a volume that was created again. Warns with ITEMS_SKIPPED if a listed item is no longer removable. An empty list removes only `volumes`.',
    }),
  }),
  payload: (t) => ({
    hosts: t.field({
      type: [HostPruneRef],
      description: 'What is removed, or would be in a dry run. Empty if refused.',
      resolve: ({ operation }) => (operation.plan as PrunePlan | null)?.hosts ?? [],
    }),
  }),
});
