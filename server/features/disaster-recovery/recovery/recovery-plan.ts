// Plans the two ways out for a cluster that has lost all managers: restoring a copy of the swarm's state, and
// rebuilding it in a new swarm.

import { quoteForShell, sh } from '../../../../shared/shell-quote.ts';
import { stripPort } from '../../../hosts/addresses.ts';
import type { Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { type NextStep, nextStep, type SkepCommand } from '../../../platform/next-step.ts';
import { chain } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { findAddressChange } from '../../../swarm/clusters/health/host-faults.ts';
import {
  isBeyondRecovery,
  listManagers,
  mayBeWorking,
  type ObservedManager,
} from '../../../swarm/clusters/health/manager-states.ts';
import { isAutolocked } from '../../../swarm/clusters/settings.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { LastKnownDeps } from '../../deploy/stacks/export/last-known.ts';
import { type Loss, listAnonymousRecords, listExportLosses, listRebuildLosses } from './losses.ts';
import { type LostState, readLostState } from './lost-state.ts';
import { listRebuildSteps } from './rebuild-steps.ts';
import { listRescueSteps } from './rescue-steps.ts';

export type RecoveryPlan = {
  observedAt: Date | null;
  exportSteps: NextStep[];
  restoreSteps: NextStep[];
  rebuildSteps: NextStep[];
  losses: Loss[];
  rebuildLosses: Loss[];
};
export type RecoveryDeps = LastKnownDeps & { hosts: Hosts; dataTracker: DataTracker };

/** docs/troubleshooting/lost-quorum.md has the same commands. */
const restoreCommand = [
  'systemctl stop docker.socket docker',
  'mv --backup=numbered -T /var/lib/docker/swarm /var/lib/docker/swarm.old',
  'tar -C /var/lib/docker -xzf swarm.tar.gz',
  'systemctl start docker',
].join(' && ');

const toWords = (names: readonly string[]): string => names.map(quoteForShell).join(' ');
const forEachStack = (stacks: readonly string[], command: string): string =>
  `for stack in ${toWords(stacks)}; do ${command}; done`;
const stepIf = (condition: unknown, text: string, command: SkepCommand): NextStep[] =>
  condition ? [nextStep(text, command)] : [];

/** The copy is for the user, in case Skep is lost too. Without environment values, a stack file would be wrong. */
const listExportSteps = (
  cluster: string,
  { services }: LostState,
  hasValues: boolean,
  withConfigs: boolean,
): NextStep[] => {
  const stacks = hasValues ? [...new Set(services.flatMap(({ stack }) => stack ?? []))].sort() : [];
  const others = services.filter(({ stack }) => !hasValues || stack === null).map(({ name }) => name);
  const program = sh`skep --cluster ${cluster}`;
  const exportStack = withConfigs
    ? `${program} stack export "$stack" --output-dir "$stack"`
    : `mkdir -m 700 "$stack" && ${program} stack export "$stack" > "$stack/stack.yml"`;
  const commands = [
    ...(stacks.length > 0 ? [forEachStack(stacks, exportStack)] : []),
    ...(others.length > 0
      ? [`(umask 077 && ${program} service inspect ${toWords(others)} > services.json)`]
      : []),
  ];
  return stepIf(
    commands.length,
    `Save the stacks and services${withConfigs ? '' : '. To include their configs, get this advice with a key that has config:reveal'}`,
    skep.exportSpecs(commands.join('; ')),
  );
};

/** A restored manager advertises its old address, also after `--force-new-cluster`. */
const listRestoreSteps = (
  cluster: Cluster,
  managers: readonly ObservedManager[],
  hosts: readonly Host[],
): NextStep[] => {
  const lost = managers.filter(({ state }) => state !== 'UP' && state !== 'LOCKED');
  const addresses = lost.map(
    ({ name, node }) => `${stripPort(node.managerStatus?.address ?? '')} for ${name}`,
  );
  const away = managers.flatMap(({ host, state }) =>
    state === 'AGENT_AWAY' && host ? toHostReference(host, hosts) : [],
  );
  return [
    nextStep(
      `Make sure that no old manager starts again. Give a machine with the same Docker version the address of the manager that the copy is from: ${addresses.join(', ')}. The swarm does not work with another address`,
    ),
    nextStep('As root on that machine, put the copy in place', restoreCommand),
    ...stepIf(
      away.length,
      'If it is a new machine, forget the lost hosts',
      chain(...away.map((reference) => skep.forgetHost(reference))),
    ),
    ...stepIf(away.length, 'Install an agent on it', skep.addHosts()),
    ...stepIf(
      isAutolocked(cluster.swarm?.spec),
      'Unlock it with the key from the time of the copy. With autolock, you must restore a majority of the managers',
      skep.unlockWithKey(['HOST']),
    ),
    ...stepIf(
      managers.length > 1 && !isAutolocked(cluster.swarm?.spec),
      'It has no majority on its own. Follow the advice to continue with one manager',
      skep.showAdvice(cluster.name),
    ),
    nextStep('The swarm returns to the time of the copy. Deploy again what you changed since'),
  ];
};

/** The other nodes look for the only manager at its old address. It can still be read, but not restored. */
const isCutOff = ({ nodes }: Cluster, [only, ...others]: readonly ObservedManager[]): boolean =>
  only !== undefined &&
  others.length === 0 &&
  findAddressChange(only) !== null &&
  [...nodes.values()].some(({ id, status }) => id !== only.node.id && status.state !== 'READY');

/** A host that is in a new swarm no longer belongs to its old node, but its machine and data are not lost. */
const withMovedHost = (hosts: Hosts, manager: ObservedManager): ObservedManager => {
  const host = manager.host ? null : hosts.find(manager.node.hostId ?? '');
  return host?.membership && host.membership.nodeId !== manager.node.id
    ? { ...manager, host, name: host.name, fault: 'LEFT_SWARM', state: 'GONE' }
    : manager;
};

/**
 * Returns null while the cluster has a manager that it can continue with, or its managers may be working.
 * @param withConfigs whether the caller may export the contents of configs.
 */
export const planRecovery = async (
  deps: RecoveryDeps,
  cluster: Cluster,
  withConfigs: boolean,
): Promise<RecoveryPlan | null> => {
  const managers = listManagers(cluster, deps.hosts).map((manager) => withMovedHost(deps.hosts, manager));
  const isLost = isBeyondRecovery(cluster, managers) && !mayBeWorking(cluster, deps.hosts, managers);
  if (cluster.dissolvedAt || !(isLost || isCutOff(cluster, managers))) return null;
  const lost = await readLostState(deps, cluster.id);
  const lostNodeIds = managers.filter(({ state }) => state === 'AGENT_AWAY').map(({ node }) => node.id);
  return {
    observedAt: lost.observedAt,
    exportSteps: [
      ...listExportSteps(cluster.name, lost, lost.hasValues || !isLost, withConfigs),
      ...listRescueSteps(lost, listAnonymousRecords(deps.dataTracker, cluster.id), lostNodeIds),
    ],
    restoreSteps: isLost ? listRestoreSteps(cluster, managers, deps.hosts.list()) : [],
    rebuildSteps: listRebuildSteps(
      cluster,
      managers,
      lost,
      deps.clusters.list(),
      deps.hosts.list(),
      deps.dataTracker.listInCluster(cluster.id),
    ),
    losses: await listExportLosses(deps, cluster.id, lost, { hasManager: !isLost, withConfigs }),
    rebuildLosses: listRebuildLosses(deps.dataTracker, cluster.id, lost, lostNodeIds),
  };
};
