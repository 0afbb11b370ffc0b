// Decides which mounts of a service hold data that stays on a node when a task moves. All functions are pure.

import type { ResultOf } from '../../../../protocol/results.ts';
import type { Json } from '../../../../shared/json.ts';
import { parseMountList, toMountLabel } from '../../../../shared/mount-marks.ts';
import { getBoundPath, isNetworkVolume } from '../../../../shared/network-storage.ts';
import type { Mount, ServiceSpec } from '../../../../shared/service-spec.ts';
import { canonicalizePath, isEnginePath } from '../../../../shared/spec-policy/host-paths.ts';
import type { AnonymousData, LocalData } from '../../../operations/service-impact.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import { isIncidentalBind } from './incidental-mounts.ts';

/** A service label: `true`, or a comma-separated list of the sources or targets of mounts. */
export const disposableLabel = toMountLabel('disposable');

/** A service label with the same values, for the mounts to which several tasks may write at once. */
export const concurrentWritersLabel = 'skep.concurrent-writers';

/** A service label with the same values, for the mounts on network storage that an agent does not recognize. */
export const sharedVolumesLabel = toMountLabel('shared');

/** A named volume or a bind mount, as the spec declares it. */
export type StorageMount = {
  kind: LocalData['kind'];
  /** A volume's name or a host path. It may contain templates such as `{{.Task.Slot}}`. */
  source: string;
  /** False for mounts that are labelled as disposable or shared, and for read-only, system and incidental bind mounts. */
  holdsData: boolean;
  /**
   * Whether only the list in incidental-mounts.ts says that it holds no data. No user has said so, and therefore it still
   * keeps a pin, and counts as data when its machine is given up.
   */
  isIncidental: boolean;
  /** Whether the spec asks for network storage. An existing volume of that name takes precedence. */
  isDeclaredShared: boolean;
  /** Whether `sharedVolumesLabel` selects it, which takes precedence over what a host reports. */
  isLabelledShared: boolean;
  /** Whether Docker rejects the task on a node that lacks the source. */
  mustExist: boolean;
  /** Whether tasks write data to it, and must not do so at the same time. */
  isExclusive: boolean;
  /** The host folder to which a volume's options bind it. Option values are secret, so no message may contain it. */
  device: string | null;
};

/** Which of the services' volumes, bind sources and images a host has. */
export type HostResources = {
  volumes: ReadonlyMap<string, { isShared: boolean }>;
  /** A path that the agent cannot see is missing here. */
  paths: ReadonlyMap<string, ResultOf<'ReadLocalResources'>['paths'][number]['state']>;
  /** These paths are LOCAL only by the host's mount table, so they may not exist. */
  unseenPaths?: ReadonlySet<string>;
  images: ReadonlyMap<string, { isFromRegistry: boolean | null }>;
};

type WithMounts = { mounts: readonly StorageMount[] };

/** Every host has its own version of these, and that is why a task mounts them. */
const systemPaths =
  /^\/(?:(?:dev|sys|run|boot|lib\/modules|usr\/lib\/modules)(?:\/|$)|var\/log$|etc\/(?:localtime|timezone|hostname|hosts|machine-id|os-release|resolv\.conf)$)/;
const isSystemPath = (path: string): boolean => systemPaths.test(canonicalizePath(path));
/** Docker's own folder also contains volumes, which some services bind directly. */
const isEngineFile = (path: string): boolean =>
  isEnginePath(path) && !/^\/var\/lib\/docker\/volumes\/./.test(canonicalizePath(path));

/** Each task gets a new volume, as with an anonymous one. */
const perTaskTemplate = /\{\{[^}]*\.Task\.(?:ID|Name)\b/;

/** @param label the value of `disposableLabel`, `concurrentWritersLabel` or `sharedVolumesLabel`. */
export const isSelectedByLabel = (label: string | undefined, { Source, Target }: Json): boolean => {
  if (label === undefined) return false;
  return parseMountList(label)?.some((name) => name === Source || name === Target) ?? true;
};

/**
 * Leaves out tmpfs, anonymous volumes and cluster volumes.
 * @param mounts the `Mounts` of a ContainerSpec.
 * @param labels the labels of the service.
 * @param image of the service. Without it, no mount is incidental.
 */
export const classifyMounts = (
  mounts: readonly Mount[],
  labels: ServiceSpec['Labels'],
  image?: string | null,
): StorageMount[] =>
  mounts.flatMap((mount): StorageMount[] => {
    const source = typeof mount.Source === 'string' ? mount.Source : '';
    // The engine's default type is bind.
    const type = String(mount.Type || 'bind').toLowerCase();
    if (source === '' || perTaskTemplate.test(source)) return [];
    const isPersistent = !isSelectedByLabel(labels?.[disposableLabel], mount);
    const isLabelledShared = isSelectedByLabel(labels?.[sharedVolumesLabel], mount);
    const isExclusive =
      isPersistent && mount.ReadOnly !== true && !isSelectedByLabel(labels?.[concurrentWritersLabel], mount);
    if (type === 'bind') {
      const isEngine = isEngineFile(source);
      const mayHoldData = isPersistent && mount.ReadOnly !== true && !isEngine && !isSystemPath(source);
      const holdsData = mayHoldData && !isIncidentalBind(mount, image);
      return [
        {
          kind: 'BIND',
          source,
          holdsData: holdsData && !isLabelledShared,
          isIncidental: mayHoldData && !holdsData && !isLabelledShared,
          isExclusive: isExclusive && holdsData,
          device: null,
          isDeclaredShared: isLabelledShared,
          isLabelledShared,
          mustExist: !isEngine && mount.BindOptions?.CreateMountpoint !== true,
        },
      ];
    }
    const driver = String(mount.VolumeOptions?.DriverConfig?.Name ?? '');
    const options = mount.VolumeOptions?.DriverConfig?.Options ?? {};
    if (type !== 'volume' || options.type === 'tmpfs') return [];
    const isDeclaredShared = isLabelledShared || isNetworkVolume(driver, options);
    const device = getBoundPath(options);
    return [
      {
        kind: 'VOLUME',
        source,
        holdsData: isPersistent && !isLabelledShared,
        isIncidental: false,
        isDeclaredShared,
        isLabelledShared,
        mustExist: false,
        isExclusive,
        device,
      },
    ];
  });

/** Whether the spec gives each task a volume of its own that is not disposable. An image can declare further ones. */
export const hasPerTaskVolume = (mounts: readonly Mount[], labels: ServiceSpec['Labels']): boolean =>
  mounts.some(
    (mount) =>
      mount.Type?.toLowerCase() === 'volume' &&
      (!mount.Source || perTaskTemplate.test(mount.Source)) &&
      !isSelectedByLabel(labels?.[disposableLabel], mount),
  );

export const isPerSlot = ({ source }: StorageMount): boolean => source.includes('.Slot');

/** Whether the spec alone shows that the service has local data to protect. `findLocalData` also uses host reports. */
export const needsItsData = ({ mounts }: WithMounts): boolean =>
  mounts.some(({ holdsData, isDeclaredShared }) => holdsData && !isDeclaredShared);

/** Like `needsItsData`, but an incidental mount counts too, so that it keeps a pin that exists. */
export const hasLocalData = (service: WithMounts): boolean =>
  needsItsData(service) || service.mounts.some(({ isIncidental }) => isIncidental);

type TemplateContext = {
  service: { id: string; name: string };
  node: Pick<NodeObservation, 'id' | 'hostname'>;
  slot: number | null;
};

/** Expands the plain placeholders of swarmkit's templates. Any other stays as it is. */
export const expandSource = (source: string, { service, node, slot }: TemplateContext): string => {
  if (!source.includes('{{')) return source;
  const values = new Map([
    ['Service.ID', service.id],
    ['Service.Name', service.name],
    ['Node.ID', node.id],
    ['Node.Hostname', node.hostname],
    ['Task.Slot', slot === null ? node.id : String(slot)],
  ]);
  return source.replace(/\{\{\s*\.([\w.]+)\s*\}\}/g, (text, name: string) => values.get(name) ?? text);
};

/** Whether the mount is network storage on a host. For a volume that the host lacks, the spec decides. */
export const isSharedOn = (
  { kind, isDeclaredShared, isLabelledShared, device }: StorageMount,
  source: string,
  resources: HostResources | undefined,
): boolean =>
  isLabelledShared ||
  (kind === 'VOLUME'
    ? (resources?.volumes.get(source)?.isShared ??
      (isDeclaredShared || resources?.paths.get(device ?? '') === 'SHARED'))
    : resources?.paths.get(source) === 'SHARED');

/** Returns the data that a task has only on its node. */
export const findLocalData = (
  context: TemplateContext & { service: WithMounts },
  resources: HostResources | undefined,
): LocalData[] =>
  context.service.mounts.flatMap((mount) => {
    const source = expandSource(mount.source, context);
    const isSpecial = mount.kind === 'BIND' && resources?.paths.get(source) === 'SPECIAL';
    if (!mount.holdsData || isSpecial || isSharedOn(mount, source, resources)) return [];
    return [{ kind: mount.kind, source, nodeId: context.node.id, hostname: context.node.hostname }];
  });

export const formatMount = ({ kind, source }: Pick<LocalData, 'kind' | 'source'>): string =>
  `${kind === 'VOLUME' ? 'volume' : 'bind mount'} ${source}`;

/** Returns a text such as `volume dbdata on w1`. */
export const formatLocalData = (data: LocalData): string => `${formatMount(data)} on ${data.hostname}`;

/** Returns a text such as `anonymous volume at /data on w1`. */
export const formatAnonymousData = ({ source, path, hostname }: AnonymousData): string =>
  `anonymous volume ${path === null ? source.slice(0, 12) : `at ${path}`} on ${hostname}`;
