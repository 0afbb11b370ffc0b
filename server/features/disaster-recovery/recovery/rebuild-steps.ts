// Lists the steps that lead to `skep cluster rebuild`.

import { formatNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import { type NextStep, nextStep, type SkepCommand } from '../../../platform/next-step.ts';
import { chain, withFlags } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { hasSwarmError, type ObservedManager } from '../../../swarm/clusters/health/manager-states.ts';
import { hasUnusableSwarmState, readEngineLogStep } from '../../../swarm/clusters/health/swarm-errors.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import { type DataPlace, isLocal } from '../../../swarm/services/data/locate-data.ts';
import { getFixedSettings } from './fixed-settings.ts';
import type { LostState } from './lost-state.ts';
import { listNeededPlaces } from './needed-places.ts';
import { type RebuildCommandOptions, toRebuildCommand } from './rebuild-command.ts';
import { listNeededFiles, toRescuePath } from './rescue-steps.ts';
import { findScheduledDataNode } from './scheduled-data.ts';

/** These settings cannot be changed later. */
const formatInitFlags = ({ swarm }: Cluster): string[] => {
  const { defaultAddrPool, subnetSize, dataPathPort } = getFixedSettings(swarm);
  const defaults = getFixedSettings(null);
  const hasDefaultPool =
    defaultAddrPool.join() === defaults.defaultAddrPool.join() && subnetSize === defaults.subnetSize;
  return [
    ...(hasDefaultPool ? [] : defaultAddrPool.map((pool) => sh`--default-addr-pool ${pool}`)),
    ...(subnetSize === defaults.subnetSize ? [] : [sh`--default-addr-pool-mask-length ${subnetSize}`]),
    ...(dataPathPort === defaults.dataPathPort ? [] : [sh`--data-path-port ${dataPathPort}`]),
  ];
};

/** A worker is not made the manager, because services with `node.role==worker` would leave their data. */
const listReplacementSteps = (
  { name, host, node }: ObservedManager,
  { services }: LostState,
  hosts: readonly Host[],
): NextStep[] => {
  const allow = services.some(({ needsHostAccess }) => needsHostAccess) ? 'full' : null;
  return [
    nextStep(
      `Install Docker on a machine with the hostname ${node.hostname}, so that it gets the labels and services of the old one. Then run the install command that this prints on it`,
      chain(...(host ? [skep.forgetHost(toHostReference(host, hosts))] : []), skep.addHosts({ allow }, name)),
    ),
  ];
};

const listServicesWithLostData = (
  { services, nodes }: LostState,
  records: readonly DataRecord[],
  lostNodeIds: readonly string[],
): string[] => {
  const recordsByService = groupBy(records, ({ serviceId }) => serviceId);
  const isLost = ({ nodeId }: DataPlace): boolean =>
    lostNodeIds.includes(nodeId) || !nodes.some(({ id }) => id === nodeId);
  return services
    .filter((service) => {
      const { id, tasks, obstacle, isScheduled } = service;
      const runs = isScheduled
        ? [{ nodeId: findScheduledDataNode(service, nodes)?.nodeId ?? null, slot: 1 }]
        : tasks.filter(({ desiredState }) => desiredState !== 'SHUTDOWN');
      const places = listNeededPlaces(service, runs, nodes, recordsByService.get(id) ?? []);
      return obstacle === null && places.filter(isLocal).some(isLost);
    })
    .map(({ name }) => name);
};

/** If data was lost, the command that keeps a restored copy comes before the one that starts without it. */
const listFinalSteps = (
  name: string,
  newName: string,
  options: RebuildCommandOptions,
  withLostData: string[],
): NextStep[] => {
  const toCommand = (more: RebuildCommandOptions = {}): SkepCommand =>
    toRebuildCommand(name, newName, { ...options, ...more });
  const effect =
    'This moves the remaining hosts, which restarts all tasks. With --dry-run, it only lists its steps';
  if (withLostData.length === 0)
    return [nextStep(`Rebuild the cluster in ${newName}. ${effect}`, toCommand())];
  const names = formatNames(withLostData, 50);
  return [
    nextStep(
      `The data of ${names} was on a lost host. Restore it on a host, and rebuild the cluster in ${newName}. ${effect}`,
      toCommand({ placements: withLostData.map((service) => ({ service, node: 'HOST' })) }),
    ),
    nextStep(
      `Only if you have no copy of that data, run this instead. It starts ${names} empty`,
      toCommand({ startEmpty: withLostData }),
    ),
  ];
};

/** Leaving deletes the state, which may be the last copy of the secrets, so an unknown error gets no leave. */
const listDamagedStateSteps = (managers: readonly ObservedManager[]): NextStep[] =>
  managers
    .filter(hasSwarmError)
    .map(({ name, host }) =>
      !host || !hasUnusableSwarmState(host)
        ? readEngineLogStep(name)
        : nextStep(
            `If the disk of ${name} was full, free space and restart Docker first. If the error stays, run this there as root, to save its state and leave the old swarm`,
            '(umask 077 && tar -C /var/lib/docker -czf "swarm-damaged-$(date +%s).tar.gz" swarm) && docker swarm leave --force',
          ),
    );

/** A cluster with the advised name and an old hostname, created after the last read, is the result of earlier advice. */
const findNewCluster = (
  lost: Cluster,
  clusters: readonly Cluster[],
): { newName: string; exists: boolean } => {
  const hostnames = new Set([...lost.nodes.values()].map(({ hostname }) => hostname));
  for (let number = 2; ; number += 1) {
    const newName = `${lost.name}-${number}`;
    const found = clusters.find(({ name }) => name === newName);
    if (!found) return { newName, exists: false };
    const isLater = found.adoptedAt && lost.observedAt && found.adoptedAt > lost.observedAt;
    if (isLater && [...found.nodes.values()].some(({ hostname }) => hostnames.has(hostname)))
      return { newName, exists: true };
  }
};

export const listRebuildSteps = (
  cluster: Cluster,
  managers: readonly ObservedManager[],
  lost: LostState,
  clusters: readonly Cluster[],
  hosts: readonly Host[],
  records: readonly DataRecord[],
): NextStep[] => {
  const { name, adoptedAt } = cluster;
  const { newName, exists } = findNewCluster(cluster, clusters);
  const silent = managers.filter(({ state }) => state === 'AGENT_AWAY' || state === 'ENGINE_DOWN');
  const remaining =
    managers.find(({ state }) => state === 'UP') ?? managers.find((manager) => !silent.includes(manager));
  const first = remaining ?? silent[0];
  if (!first) return [];
  const stopsTasks = 'This stops all tasks; volumes stay';
  const leaveStep =
    // A cluster that was never adopted is read-only, and adopting it needs a manager.
    adoptedAt === null
      ? nextStep(
          `On each host that is still in the old swarm, leave it. ${stopsTasks}`,
          'docker swarm leave --force',
        )
      : remaining !== undefined &&
        remaining.state !== 'GONE' &&
        nextStep(
          `Let the hosts leave the old swarm. ${stopsTasks}`,
          skep.dissolveCluster(name, { override: 'MEMBERS_LEFT_BEHIND', reason: 'moving to a new swarm' }),
        );
  const init = withFlags(skep.initCluster(first.name, newName), ...formatInitFlags(cluster));
  const withLostData = listServicesWithLostData(
    lost,
    records,
    silent.map(({ node }) => node.id),
  );
  const options = {
    poweredOff: silent.map(({ node }) => node.hostname),
    files: listNeededFiles(lost).map((file) => ({ ...file, path: toRescuePath(file) })),
  };
  const silentNames = formatNames(silent.map((manager) => manager.name));
  return [
    ...(silent.length > 0
      ? [
          nextStep(
            `Make sure that the lost ${silentNames} never runs the old swarm again: keep it off, or off the network. Otherwise services run twice. Keep its disk, which may have the only copy of its volumes`,
          ),
        ]
      : []),
    ...listDamagedStateSteps(managers),
    ...(remaining || exists ? [] : listReplacementSteps(first, lost, hosts)),
    ...(leaveStep ? [leaveStep] : []),
    ...(exists ? [] : [nextStep('Create the new swarm', init)]),
    ...listFinalSteps(name, newName, options, withLostData),
  ];
};
