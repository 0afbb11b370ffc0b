// Finds out what fills a host's disk, and the step that frees it.
import { formatBytes } from '../../../../shared/format-bytes.ts';
import { quoteForShell } from '../../../../shared/shell-quote.ts';
import { getHostClusterId, type Host } from '../../../hosts/host.ts';
import { type NextStep, nextStep, stepView, viewStep } from '../../../platform/next-step.ts';
import { chain, formatFlags } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { getDockerBytes, type HostDisk, readHostDisk, sumBytes } from './disk.ts';
import { type HostLogs, type LogUsage, readLogSizes, summarizeLogs } from './log-usage.ts';
import { type PruneDeps, planHostPrune } from './prune.ts';
import { warnOfServiceVolumes } from './prune-volumes.ts';

/** `services` are those whose logs are the cause. */
export type DiskDiagnosis = { cause: string; next: NextStep; services?: readonly string[] };
/** `excessBytes` must be freed to end the problem. */
export type DiskSpace = { usedBytes: number; freeBytes: number; excessBytes: number };
export type DiagnoseDeps = Omit<PruneDeps, 'scopeOf'>;

/** Below this, the engine cannot create the container of a new task. */
export const minFreeBytes = 2 ** 20;
const maxNamedOwners = 5;
const maxNamedFiles = 10;
const rotationFlags = { 'log-driver': 'json-file', 'log-opt': ['max-size=10m', 'max-file=3'] };

const formatSize = (bytes: number): string => formatBytes(bytes, 2);
const formatOwners = (owners: readonly LogUsage[]): string =>
  owners.map(({ name, isService }) => (isService ? name : `the container ${name}`)).join(', ');

/**
 * An update runs a job again, can move a task away from its local data, and replaces the options of the log
 * driver. It also needs a manager that allows it.
 */
export const canUpdateSafely = (
  { state, dataTracker, hosts }: Pick<DiagnoseDeps, 'state' | 'dataTracker' | 'hosts'>,
  host: Host,
  name: string,
): boolean => {
  const clusterId = getHostClusterId(host);
  const service = clusterId === null || state.hasFailed(clusterId) ? null : state.service(clusterId, name);
  if (!service || service.mode.endsWith('_JOB') || service.driverOptions.length > 0) return false;
  const allowsUpdates = (other: Host): boolean =>
    getHostClusterId(other) === clusterId &&
    other.report?.swarm?.controlAvailable === true &&
    other.report.allow.includes('UpdateService');
  const hasLocalData = dataTracker.listHomes(service.clusterId).has(service.id);
  return !hasLocalData && service.privileged.length === 0 && hosts.list().some(allowsUpdates);
};

/** Returns the fewest owners whose logs are enough, with a margin for the error of the estimate. */
const selectOwners = ({ owners }: HostLogs, excessBytes: number): LogUsage[] => {
  const selected: LogUsage[] = [];
  for (const owner of owners.slice(0, maxNamedOwners))
    if (owner.bytes && sumBytes(selected) <= 1.25 * excessBytes) selected.push(owner);
  return selected;
};

const diagnoseLogs = (deps: DiagnoseDeps, host: Host, logs: HostLogs, space: DiskSpace): DiskDiagnosis => {
  const owners = selectOwners(logs, space.excessBytes);
  const bytes = sumBytes(owners);
  const names = formatOwners(owners);
  const services = owners.map(({ name }) => name);
  // Containers that have ended may hold so much that the running ones can stay.
  const endedBytes = owners.reduce((sum, { reclaimableBytes }) => sum + reclaimableBytes, 0);
  const isEnded = endedBytes > Math.max(bytes / 2, space.excessBytes);
  const running = isEnded ? [] : owners.filter((owner) => owner.reclaimableBytes < (owner.bytes ?? 0));
  // Ended containers do not show the current settings, as between the two tasks of an update.
  const isGrowing = running.length > 0 && running.every(({ isRotated }) => !isRotated);
  const cause = `the logs of ${names} use about ${formatSize(bytes)}${isGrowing ? ' and are not rotated' : ''}`;
  const prune = skep.pruneHost(host.name, { logs: services.join(','), force: true });
  const updates = running
    .filter(({ isService }) => isService)
    .map(({ name }) => skep.updateService(name, rotationFlags));
  const canRestart = space.freeBytes >= minFreeBytes;
  if (
    owners.every(({ isService }) => isService) &&
    running.every(({ name }) => canRestart && canUpdateSafely(deps, host, name))
  ) {
    const text =
      running.length === 0
        ? 'Remove the containers of ended tasks, with their logs'
        : 'Limit the logs, which restarts the tasks, and remove the old ones. In a stack file, set the same under logging';
    return { cause, services, next: nextStep(text, chain(...updates, prune), stepView('NODE_DISK')) };
  }
  const paths = owners
    .flatMap(({ containers }) => containers)
    .toSorted((a, b) => (b.bytes ?? 0) - (a.bytes ?? 0))
    .flatMap(({ path, bytes: size, maxBytes }) =>
      // Rotated files have a number after the name.
      path && size ? `${quoteForShell(path)}${maxBytes === null ? '' : '*'}` : [],
    );
  const truncate = `truncate --no-create --size 0 ${paths.slice(0, maxNamedFiles).join(' ')}`;
  return {
    cause,
    services,
    next: nextStep(
      `As root on ${host.name}, empty the logs, which restarts nothing. Then limit them with ${formatFlags(rotationFlags).join(' ')}`,
      truncate,
    ),
  };
};

/** Counts only what prune removes, which is less than `docker system df` calls reclaimable. */
const measurePrunable = async (deps: DiagnoseDeps, host: Host, disk: HostDisk): Promise<number> => {
  if (!host.report?.allow.includes('FreeDisk')) return 0;
  const plan = await planHostPrune(deps, host, { allImages: true, volumes: [], logs: [] });
  const imageBytes = Math.min(sumBytes(plan.images), disk.images.reclaimableBytes);
  const containerBytes = plan.containers.reduce((sum, { id }) => sum + (disk.containerBytes.get(id) ?? 0), 0);
  return imageBytes + containerBytes + disk.buildCache.reclaimableBytes;
};

/** A volume without a container can still have the data of a service, whose tasks may not start on a full disk. */
const suggestRemovingVolume = (deps: DiagnoseDeps, host: Host, volume: string): NextStep | null => {
  if (deps.dataTracker.findStaleCopy(host.report?.swarm?.nodeId ?? '', volume))
    return nextStep(
      `${volume} is a stale copy. If you no longer need it, remove it`,
      skep.removeVolume(volume, host.name),
      skep.showDiskUsage(host.name).view,
    );
  const clusterId = getHostClusterId(host);
  if (clusterId !== null && deps.state.hasFailed(clusterId)) return null;
  if (warnOfServiceVolumes(deps, host, [volume]).length > 0) return null;
  return viewStep(
    `No container uses ${volume}. If you no longer need its data, remove it`,
    skep.pruneHost(host.name, { volumes: volume }),
  );
};

/** @param flags those of `du`, which choose what it counts. */
export const formatLargestFoldersCommand = (flags: '-xhd' | '--inodes -xhd'): string =>
  `du ${flags} 3 "$(stat -c %m "$(docker info -f {{.DockerRootDir}})")" | sort -h | tail -n 20`;

/**
 * Names the largest use of the disk.
 * @throws Failure of reading the disk.
 */
export const diagnoseDisk = async (
  deps: DiagnoseDeps,
  host: Host,
  space: DiskSpace,
): Promise<DiskDiagnosis> => {
  const { name } = host;
  const sizes = await readLogSizes(deps.commands, host);
  const counted = sizes && summarizeLogs(sizes, 0);
  // Nothing else can be larger then, so the engine need not walk the volumes.
  if (sizes && counted && counted.bytes > space.usedBytes / 2)
    return diagnoseLogs(deps, host, summarizeLogs(sizes, space.usedBytes), space);
  const disk = await readHostDisk(deps, host);
  const unexplainedBytes = Math.max(0, space.usedBytes - getDockerBytes(disk));
  const logs = sizes && summarizeLogs(sizes, unexplainedBytes);
  const prunableBytes = await measurePrunable(deps, host, disk);
  const otherBytes = unexplainedBytes - (logs?.bytes ?? 0);
  const [volume] = disk.volumes.named;
  const volumeRemoval =
    volume?.isUsed === false && (volume.bytes ?? 0) > space.excessBytes
      ? suggestRemovingVolume(deps, host, volume.name)
      : null;
  const prune = viewStep('Remove what is unused', skep.pruneHost(name, { all: true }));
  /** Pruning is the easiest step, if it frees enough. */
  const describe = (bytes: number, subject: string, next: NextStep) => ({
    bytes,
    diagnose: () => ({
      cause: `${subject} ${formatSize(bytes)}`,
      next: prunableBytes > space.excessBytes ? prune : next,
    }),
  });
  const candidates = [
    ...(logs?.bytes ? [{ bytes: logs.bytes, diagnose: () => diagnoseLogs(deps, host, logs, space) }] : []),
    describe(prunableBytes, 'unused images, stopped containers and build cache use', prune),
    describe(
      disk.volumes.bytes,
      `volumes, above all ${volume?.name}, use`,
      volumeRemoval ??
        viewStep(
          'Enlarge the disk, or delete data that you do not need. See the sizes of the volumes',
          skep.showDiskUsage(name),
        ),
    ),
    describe(
      Math.max(0, disk.images.bytes + disk.containers.bytes + disk.buildCache.bytes - prunableBytes),
      'images that are needed and files that containers wrote use',
      nextStep(
        `Enlarge the disk, or see on ${name} which container wrote the files`,
        'docker ps --all --size',
      ),
    ),
    describe(
      otherBytes,
      logs
        ? 'files other than Docker’s images, containers, volumes and logs use'
        : 'logs, which its agent cannot measure, and files outside Docker use',
      nextStep(`As root on ${name}, find the largest folders`, formatLargestFoldersCommand('-xhd')),
    ),
  ];
  return candidates.reduce((largest, item) => (item.bytes > largest.bytes ? item : largest)).diagnose();
};
