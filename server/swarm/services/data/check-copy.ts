// Checks a copy of a service's data that was made by hand, as far as the agents can.

import type { ResultOf } from '../../../../protocol/results.ts';
import { formatBytes } from '../../../../shared/format-bytes.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { Host } from '../../../hosts/host.ts';
import type { ValidationResult } from '../../../operations/action.ts';
import type { Guard, Warning } from '../../../operations/operation.ts';
import { mergeGuards } from '../../../operations/validation.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { serviceSubject, withMessage } from '../../../platform/finding.ts';
import { formatNextStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { ClusterDeps } from '../../clusters/deps.ts';
import { formatLocalData, formatMount } from '../../nodes/impact/local-data.ts';
import { type ResourceDeps, readNodeResources } from '../../nodes/impact/read-resources.ts';
import { findNodeReference } from '../../nodes/node-reference.ts';
import type { CompletedMove, DataLocation } from './inventory/stale-copies.ts';
import type { DataTracker } from './inventory/tracker.ts';
import { listManualCopySteps } from './manual-copy.ts';

type Deps = ResourceDeps & Pick<ClusterDeps, 'clusters'> & { dataTracker: DataTracker };
export type DataCopy = Pick<CompletedMove, 'from' | 'to' | 'data'>;
type Item = DataCopy['data'][number];

const measureTimeoutMs = 900_000;
/** A copy can be larger than its source, because some tools split hard links. */
const maxGrowthFactor = 2;

/** Returns null if the host's agent cannot be asked. A size is null if the volume's driver cannot tell it. */
export const measureVolumes = async (
  { commands }: ResourceDeps,
  host: Host | null,
): Promise<Map<string, number | null> | null> => {
  if (host?.status !== 'CONNECTED' || !host.report?.allow.includes('ReadDisk')) return null;
  const disk: ResultOf<'ReadDisk'> | null = await commands
    .read(host.id, { kind: 'ReadDisk' }, measureTimeoutMs)
    .catch(ignoreFailure);
  return disk && new Map(disk.volumes.map(({ name, bytes }) => [name, bytes]));
};

/** Omits the folders that the agent cannot see, because it is away or runs in a container. */
export const readFolderStates = async (deps: ResourceDeps, nodeId: string, paths: string[]) => {
  const resources = await readNodeResources(deps, nodeId, { volumes: [], paths, images: [] });
  return new Map(resources?.paths.map(({ path, state }) => [path, state]));
};

const describeSizeMismatch = (sourceBytes: number | null | undefined, bytes: number): string | null => {
  if (bytes === 0) return sourceBytes === 0 ? null : 'is empty';
  if (sourceBytes == null) return null;
  if (bytes < sourceBytes)
    return `lacks ${formatBytes(sourceBytes - bytes)} of the ${formatBytes(sourceBytes)} in its source`;
  return bytes > sourceBytes * maxGrowthFactor
    ? `has ${formatBytes(bytes)}, but its source only ${formatBytes(sourceBytes)}`
    : null;
};

const createMissingFailure = (deps: Deps, { from, to }: DataCopy, item: Item): Failure => {
  const reference = findNodeReference(deps, { id: to.nodeId, hostname: to.hostname });
  const title = `${to.hostname} has no ${formatMount(item)}`;
  const service = { name: item.serviceName, replicas: 0 };
  const nextSteps =
    item.kind === 'VOLUME'
      ? [nextStep('Let Skep copy it', skep.moveService(service.name, { to: reference }))]
      : listManualCopySteps({
          services: [service],
          data: [item],
          sourceHostname: from.hostname,
          target: { ...to, reference, address: null },
        });
  return new Failure('NOT_FOUND', title, nextSteps.map(formatNextStep).join('. '), { title, nextSteps });
};

/**
 * @param isInUse whether tasks already write to the copy, so that its size says nothing.
 * @throws Failure NOT_FOUND if the target lacks a volume or folder.
 */
export const checkCopy = async (deps: Deps, copy: DataCopy, isInUse: boolean): Promise<ValidationResult> => {
  const { from, to } = copy;
  const items = [...new Map(copy.data.map((item) => [item.source, item])).values()];
  const paths = items.filter(({ kind }) => kind === 'BIND').map(({ source }) => source);
  const measure = ({ nodeId }: DataLocation) =>
    paths.length < items.length ? measureVolumes(deps, deps.hosts.findByNode(nodeId)) : null;
  const [sourceSizes, sizes, folders] = await Promise.all([
    measure(from),
    measure(to),
    readFolderStates(deps, to.nodeId, paths),
  ]);
  const [guards, warnings]: [Guard[], Warning[]] = [[], []];
  for (const item of items) {
    const { kind, source, serviceId, serviceName: name } = item;
    const place = `the ${formatLocalData({ ...item, ...to })}`;
    const [sourceBytes, bytes] = [sourceSizes?.get(source), sizes?.get(source)];
    const isMissing =
      kind === 'BIND' ? folders.get(source) === 'MISSING' : sizes && bytes === undefined && sourceBytes !== 0;
    if (isMissing) throw createMissingFailure(deps, copy, item);
    // A task that runs on the folder shows that it exists.
    const isUnconfirmed = kind === 'BIND' && !folders.has(source) && !isInUse;
    const objection = deps.dataTracker.findStaleCopy(to.nodeId, source)
      ? 'is a stale copy from before an earlier move, unless you have replaced its content'
      : isUnconfirmed
        ? 'may not exist, because the agent there cannot see it'
        : bytes != null && !isInUse && describeSizeMismatch(sourceBytes, bytes);
    if (objection)
      guards.push(
        withMessage({
          guard: 'LOCAL_DATA',
          title: `${place} ${objection}`,
          subjects: [serviceSubject({ serviceId, name }, `would use ${place}, which ${objection}`)],
          nextSteps: [
            isUnconfirmed
              ? nextStep(`Check that the copy is complete. Run on ${to.hostname}`, sh`ls -la ${source}`)
              : nextStep(`Copy the data from ${from.hostname} again while ${name} is stopped`),
          ],
        }),
      );
    else if (sourceBytes !== 0 && (isInUse || bytes == null || sourceBytes == null))
      warnings.push(
        withMessage({
          code: 'COPY_NOT_COMPARED',
          target: serviceId,
          title: `Skep cannot compare ${place} with its source`,
          nextSteps: [nextStep(`Check the copy before you delete the one on ${from.hostname}`)],
        }),
      );
  }
  return { guards: mergeGuards(guards), warnings };
};
