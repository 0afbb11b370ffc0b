// Lists the steps that lead to `skep cluster rebuild`.
import { sh } from '../../../shared/shell-quote.ts';
import { type NextStep, nextStep } from '../../operations/next-step.ts';
import { formatNames } from '../../platform/format-names.ts';
import type { Cluster } from '../../swarm/clusters/cluster.ts';
import type { ObservedManager } from '../../swarm/clusters/health/manager-states.ts';
import { classifyMounts, hasLocalData } from '../../swarm/nodes/impact/local-data.ts';
import type { LostState } from './lost-state.ts';
import { listNeededFiles, toRescuePath } from './rescue-steps.ts';

/** These settings cannot be changed later. */
const formatInitFlags = ({ swarm }: Cluster): string[] => {
  const { defaultAddrPool = [], subnetSize = 0, dataPathPort = 0 } = swarm ?? {};
  const hasDefaultPool = ['', '10.0.0.0/8'].includes(defaultAddrPool.join()) && [0, 24].includes(subnetSize);
  return [
    ...(hasDefaultPool ? [] : defaultAddrPool.map((pool) => sh`--default-addr-pool ${pool}`)),
    ...([0, 24].includes(subnetSize) ? [] : [`--default-addr-pool-mask-length ${subnetSize}`]),
    ...([0, 4789].includes(dataPathPort) ? [] : [`--data-path-port ${dataPathPort}`]),
  ];
};

/** A worker is not made the manager, because services with `node.role==worker` would leave their data. */
const listReplacementSteps = ({ name, host, node }: ObservedManager, { services }: LostState): NextStep[] => {
  const allow = services.some(({ needsHostAccess }) => needsHostAccess) ? ' --allow full' : '';
  return [
    nextStep(
      `Install Docker on a machine with the hostname ${node.hostname}, so that it gets the labels and services of the old one. Then run the line that this prints on it`,
      `${host ? sh`skep host forget ${name} && ` : ''}${sh`skep host add ${name}`}${allow}`,
    ),
  ];
};

const listDataSteps = ({ services }: LostState, lostNodeIds: readonly string[]): NextStep[] => {
  const names = services
    .filter(({ spec, tasks, obstacle }) => {
      const mounts = classifyMounts(spec.TaskTemplate?.ContainerSpec?.Mounts ?? [], spec.Labels);
      const ranOnLostNode = tasks.some(
        ({ nodeId, desiredState }) => desiredState !== 'SHUTDOWN' && lostNodeIds.includes(nodeId ?? ''),
      );
      return obstacle === null && ranOnLostNode && hasLocalData({ mounts });
    })
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const flags = names.map((name) => sh`--start-empty ${name}`).join(' ');
  return [
    nextStep(
      `The data of ${formatNames(names, 50)} was on a lost machine. Restore it on a host, and add --place SERVICE=HOST to the next command. To start without it, add ${flags}`,
    ),
  ];
};

/** @param takenNames those of all clusters. */
export const listRebuildSteps = (
  cluster: Cluster,
  managers: readonly ObservedManager[],
  lost: LostState,
  takenNames: ReadonlySet<string>,
): NextStep[] => {
  const { name, adoptedAt } = cluster;
  let number = 2;
  while (takenNames.has(`${name}-${number}`)) number += 1;
  const newName = `${name}-${number}`;
  const silent = managers.filter(({ state }) => state === 'AGENT_AWAY' || state === 'ENGINE_DOWN');
  const remaining = managers.find((manager) => !silent.includes(manager));
  const first = remaining ?? silent[0];
  if (!first) return [];
  const stopsTasks = 'This stops all tasks; volumes stay';
  const leaveStep =
    // A cluster that was never adopted is read-only, and adopting it needs a manager.
    adoptedAt === null
      ? nextStep(`On each remaining host, leave the old swarm. ${stopsTasks}`, 'docker swarm leave --force')
      : remaining !== undefined &&
        remaining.state !== 'GONE' &&
        nextStep(
          `Let the hosts leave the old swarm. ${stopsTasks}`,
          sh`skep cluster dissolve ${name} --confirm ${name} --override MEMBERS_LEFT_BEHIND --reason 'moving to a new swarm'`,
        );
  const rebuild = [
    sh`skep cluster rebuild ${name} --into ${newName} --confirm ${name}`,
    ...silent.map(({ node }) => sh`--powered-off ${node.hostname}`),
    ...listNeededFiles(lost).map(
      (file) => sh`--${file.kind.toLowerCase()} ${`${file.name}=${toRescuePath(file)}`}`,
    ),
  ];
  const silentNames = formatNames(silent.map((manager) => manager.name));
  return [
    ...(silent.length > 0
      ? [
          nextStep(
            `Make sure that ${silentNames} never runs the old swarm again: erase its disk, or switch it off for good. Otherwise services run twice`,
          ),
        ]
      : []),
    ...(remaining ? [] : listReplacementSteps(first, lost)),
    ...(leaveStep ? [leaveStep] : []),
    nextStep(
      'Create the new swarm',
      [sh`skep swarm init --host ${first.name} --name ${newName}`, ...formatInitFlags(cluster)].join(' '),
    ),
    ...listDataSteps(
      lost,
      silent.map(({ node }) => node.id),
    ),
    nextStep(
      `Rebuild the cluster there. This moves the remaining hosts, which restarts all tasks. With --dry-run, it only lists its steps`,
      rebuild.join(' '),
    ),
  ];
};
