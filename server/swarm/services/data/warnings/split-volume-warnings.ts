// Warns of a volume that is shared storage on one node, but not on another where the service may run. Each engine has its
// own definition of a volume, and silently creates a local one for a name that it does not know.

import { isDeepStrictEqual } from 'node:util';
import { formatSortedNames } from '../../../../../shared/format-names.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { sh } from '../../../../../shared/shell-quote.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { serviceSubject } from '../../../../platform/finding.ts';
import { formatNextStep, nextStep } from '../../../../platform/next-step.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { createEligibilityTest } from '../../../nodes/impact/cluster-model.ts';
import {
  type HostResources,
  type StorageMount,
  sharedVolumesLabel,
} from '../../../nodes/impact/local-data.ts';
import { type ImpactService, toImpactService } from '../../../nodes/impact/state.ts';
import type { WorkloadReader } from '../../../nodes/workload.ts';
import { getReplicas, type ServiceChange } from './start-warnings.ts';

/** Returns the service with only the named volumes whose data it needs. The label for shared storage proves nothing here. */
export const withNamedVolumes = (id: string, spec: ServiceSpec): ImpactService => {
  const { [sharedVolumesLabel]: _, ...Labels } = spec.Labels ?? {};
  const service = toImpactService(id, { ...spec, Labels });
  const mounts = service.mounts.filter(
    ({ kind, holdsData, source }) => kind === 'VOLUME' && holdsData && !source.includes('{{'),
  );
  return { ...service, mounts, image: null };
};

const mayStartTasks = ({ read, spec, replacesAll }: ServiceChange): boolean => {
  const getPlacement = (of?: ServiceSpec | null): unknown => of?.TaskTemplate?.Placement;
  return (
    getReplicas(spec) > 0 &&
    (replacesAll ||
      getReplicas(spec) > getReplicas(read?.stored.spec ?? null) ||
      !isDeepStrictEqual(getPlacement(read?.stored.spec), getPlacement(spec)))
  );
};

export const formatHostnames = (nodes: readonly { hostname: string }[]): string =>
  formatSortedNames(nodes.map(({ hostname }) => hostname));

const warnAboutVolume = (
  service: ImpactService,
  { source, isDeclaredShared, device }: StorageMount,
  nodes: readonly NodeObservation[],
  resources: ReadonlyMap<string, HostResources>,
): Warning[] => {
  const findVolume = ({ id }: NodeObservation) => resources.get(id)?.volumes.get(source);
  const shared = nodes.filter((node) => findVolume(node)?.isShared);
  if (!shared[0]) return [];
  const eligible = nodes.filter(createEligibilityTest(service)).filter(({ id }) => resources.has(id));
  const local = eligible.filter((node) => findVolume(node)?.isShared === false);
  // The engine creates a missing volume with the options of the mount.
  const missing = isDeclaredShared || device !== null ? [] : eligible.filter((node) => !findVolume(node));
  if (local.length + missing.length === 0) return [];
  const differences = [
    ...(local.length > 0 ? [`local on ${formatHostnames(local)}`] : []),
    ...(missing.length > 0
      ? [`missing on ${formatHostnames(missing)}, where Docker creates a local one`]
      : []),
  ];
  const { id, name } = service;
  const title = `${name} may start without its shared storage`;
  const detail = `the volume ${source} is shared storage on ${formatHostnames(shared)}, but ${differences.join(' and ')}`;
  const step = nextStep(
    `Give the volume the same driver and options on every node that may run ${name}. See them on ${shared[0].hostname}`,
    sh`docker volume inspect ${source}`,
  );
  return [
    {
      code: 'VOLUME_NOT_SHARED',
      message: `${title}: ${detail}. ${formatNextStep(step)}`,
      target: id || name,
      title,
      subjects: [serviceSubject({ serviceId: id || name, name }, detail)],
      nextSteps: [step],
    },
  ];
};

export const warnAboutSplitVolumes = async (
  workload: Pick<WorkloadReader, 'readResources'>,
  cluster: Cluster,
  changes: readonly ServiceChange[],
): Promise<Warning[]> => {
  const nodes = [...cluster.nodes.values()];
  const starting = await mapInSlices(changes.filter(mayStartTasks), ({ read, spec }) =>
    withNamedVolumes(read?.service.id ?? '', spec ?? {}),
  );
  const services = starting.filter(({ mounts }) => mounts.length > 0);
  if (services.length === 0 || nodes.length < 2) return [];
  const resources = await workload.readResources({ nodes, tasks: [] }, services);
  const warnings = await mapInSlices(services, (service) =>
    service.mounts.flatMap((mount) => warnAboutVolume(service, mount, nodes, resources)),
  );
  return warnings.flat();
};
