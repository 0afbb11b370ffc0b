// Docker mounts an existing volume with the options that it was created with. Approvals are checked against the options
// of the file, so a caller who relies on them must not get a host folder that the file does not name.

import { formatSortedNames } from '../../../../../shared/format-names.ts';
import { quoteForShell } from '../../../../../shared/shell-quote.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../../swarm/clusters/cluster.ts';
import type { ResourceDeps } from '../../../../swarm/nodes/impact/read-resources.ts';
import {
  type BoundVolumeStore,
  listVolumeMounts,
  type VolumeMount,
} from '../../../../swarm/services/bound-volumes.ts';
import { indexByName } from '../by-name.ts';
import type { StackPlan } from './plan-stack.ts';
import { withLocation } from './step.ts';
import { type NodeVolume, readNodeVolumes } from './volume-warnings.ts';

const toKey = ({ name, digest }: Pick<VolumeMount, 'name' | 'digest'>): string => `${name} ${digest}`;

/** Agents up to 0.2.0 do not report the options of a volume. */
const lacksOptions = ({ driver }: NodeVolume): boolean => driver == null;

const formatHosts = (copies: readonly NodeVolume[]): string =>
  formatSortedNames(copies.map(({ hostname }) => hostname));

/** @param isBoundByStack tells whether a copy binds a host folder because of an earlier deployment of the stack. */
const findProblem = (
  { hosts }: ResourceDeps,
  { name, digest, isBound }: VolumeMount,
  copies: readonly NodeVolume[],
  isBoundByStack: (copy: NodeVolume) => boolean,
): string | null => {
  const different = copies.filter(
    (copy) => !lacksOptions(copy) && copy.optionsDigest !== digest && (isBound || isBoundByStack(copy)),
  );
  if (different.length > 0)
    return isBound
      ? `the volume ${name} exists on ${formatHosts(different)} with other options, and docker would keep those; to get a volume of this folder, set a new name: under volumes`
      : `the volume ${name} binds a host folder on ${formatHosts(different)}, and docker would keep that; restore its driver_opts, or set a new name: under volumes to get an empty volume`;
  const unknown = isBound ? copies.filter(lacksOptions) : [];
  const names = unknown.map(({ nodeId, hostname }) =>
    quoteForShell(hosts.findByNode(nodeId)?.name ?? hostname),
  );
  return unknown.length > 0
    ? `the volume ${name} exists on ${formatHosts(unknown)}, where the agent is too old to report which folder it binds; update it: skep host update ${names.join(' ')}`
    : null;
};

/** @param unverified the hostnames of the nodes that may have the volume with the options that the stack gave it earlier. */
const describeUnverified = ({ name }: VolumeMount, unverified: readonly string[]): string | null =>
  unverified.length > 0
    ? `the volume ${name} was bound to a host folder with other options, and Skep cannot read whether it still exists on ${formatSortedNames(unverified)}; restore its driver_opts, or set a new name: under volumes`
    : null;

/**
 * Adds a problem to each service with such a volume. A stack keeps the mounts that its services have now.
 * @returns the added problems with their lines.
 */
export const refuseReboundVolumes = async (
  deps: ResourceDeps & { boundVolumes: BoundVolumeStore },
  cluster: Cluster,
  { stack, steps, current }: StackPlan,
  hasPermission: (permission: string) => boolean,
): Promise<string[]> => {
  if (hasPermission('service:privileged') || hasPermission('service:engine')) return [];
  const deployed = (await mapInSlices(current.services, listVolumeMounts)).flat();
  const deployedKeys = new Set(deployed.map(toKey));
  const bound = [
    ...deployed.filter(({ isBound }) => isBound),
    ...deps.boundVolumes
      .list(cluster.id, stack.name)
      .map(({ name, optionsDigest }) => ({ name, digest: optionsDigest })),
  ];
  const boundKeys = new Set(bound.map(toKey));
  // A refused service may name the volume of another stack, whose options the caller must not be able to guess.
  const acceptedSteps = indexByName(
    steps.filter(({ kind, problems }) => kind === 'SERVICE' && problems.length === 0),
  );
  const added = (
    await mapInSlices(stack.services, (service) => {
      const step = acceptedSteps.get(service.name);
      return listVolumeMounts(service).flatMap((mount) =>
        step && !deployedKeys.has(toKey(mount)) ? [{ step, mount }] : [],
      );
    })
  ).flat();
  if (added.length === 0) return [];
  const names = new Set(added.map(({ mount }) => mount.name));
  const { copies, unreadable } = await readNodeVolumes(deps, cluster, [...names]);
  const isBoundByStack = ({ name, optionsDigest = null, boundByStack }: NodeVolume): boolean =>
    boundByStack === stack.name || boundKeys.has(toKey({ name, digest: optionsDigest }));
  const problems: string[] = [];
  for (const { step, mount } of added) {
    const found = copies.get(mount.name) ?? [];
    const wasBound = bound.some(({ name, digest }) => name === mount.name && digest !== mount.digest);
    const unverified = [...unreadable, ...found.filter(lacksOptions).map(({ hostname }) => hostname)];
    const problem =
      findProblem(deps, mount, found, isBoundByStack) ??
      (wasBound ? describeUnverified(mount, unverified) : null);
    if (!problem || step.problems.includes(problem)) continue;
    step.problems.push(problem);
    problems.push(withLocation(step.place, problem));
  }
  return problems;
};
