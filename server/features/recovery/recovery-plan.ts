// Plans the two ways out for a cluster that has lost all managers: restoring a copy of the swarm's state, and
// moving its stacks to a new swarm.
import { quoteForShell, sh } from '../../../shared/shell-quote.ts';
import { stripPort } from '../../hosts/addresses.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { type NextStep, nextStep } from '../../operations/next-step.ts';
import type { Cluster } from '../../swarm/clusters/cluster.ts';
import { findAddressChange } from '../../swarm/clusters/health/advice.ts';
import {
  areAllLost,
  listManagers,
  type ObservedManager,
} from '../../swarm/clusters/health/manager-states.ts';
import { isAutolocked } from '../../swarm/clusters/settings.ts';
import { type Loss, type LossDeps, listExportableStacks, listLosses } from './losses.ts';
import { listMountedFiles, type MountedFile } from './mounted-files.ts';

export type RecoveryPlan = {
  observedAt: Date | null;
  exportSteps: NextStep[];
  restoreSteps: NextStep[];
  rebuildSteps: NextStep[];
  losses: Loss[];
};
export type RecoveryDeps = LossDeps & { hosts: Hosts };

/** docs/recovery.md has the same commands. */
const restoreCommand = [
  'systemctl stop docker.socket docker',
  'mv --backup=numbered -T /var/lib/docker/swarm /var/lib/docker/swarm.old',
  'tar -C /var/lib/docker -xzf swarm.tar.gz',
  'systemctl start docker',
].join(' && ');

const toWords = (names: readonly string[]): string => names.map(quoteForShell).join(' ');
const forEachStack = (stacks: readonly string[], command: string): string =>
  `for stack in ${toWords(stacks)}; do ${command}; done`;
const stepIf = (condition: unknown, text: string, command?: string): NextStep[] =>
  condition ? [nextStep(text, command)] : [];

const listExportSteps = (
  cluster: string,
  stacks: readonly string[],
  losses: readonly Loss[],
  files: readonly MountedFile[],
  withConfigs: boolean,
): NextStep[] => {
  const listNames = (kind: Loss['kind']): string[] => losses.find((loss) => loss.kind === kind)?.names ?? [];
  const exportStack = `${sh`skep --cluster ${cluster}`} stack export "$stack"`;
  return [
    ...stepIf(
      stacks.length,
      withConfigs || listNames('CONFIG').length === 0
        ? 'Export the stacks'
        : 'Export the stacks. To include their configs, get this advice with a key that has config:reveal',
      forEachStack(
        stacks,
        withConfigs
          ? `${exportStack} --output-dir "$stack"`
          : `mkdir -m 700 "$stack" && ${exportStack} > "$stack/stack.yml"`,
      ),
    ),
    ...stepIf(
      listNames('SERVICE').length,
      'Save the specs of the other services',
      `(umask 077 && ${sh`skep --cluster ${cluster}`} service inspect ${toWords(listNames('SERVICE'))} > services.json)`,
    ),
    ...stepIf(
      files.length,
      `If you have no other copy of a secret or config, read it on a host where a task that uses it still runs: ${files.map(({ name, service, path }) => `${name} is ${path} in ${service}`).join(', ')}`,
      'docker exec CONTAINER cat PATH',
    ),
  ];
};

/** A restored manager advertises its old address, also after `--force-new-cluster`. */
const listRestoreSteps = (cluster: Cluster, managers: readonly ObservedManager[]): NextStep[] => {
  const addresses = managers.map(
    ({ name, node }) => `${stripPort(node.managerStatus?.address ?? '')} for ${name}`,
  );
  const away = managers.flatMap(({ host, state }) => (state === 'AGENT_AWAY' && host ? host.name : []));
  return [
    nextStep(
      `Make sure that no old manager starts again. Give a machine with the same Docker version the address of the manager that the copy is from: ${addresses.join(', ')}. The swarm does not work with another address`,
    ),
    nextStep('As root on that machine, put the copy in place', restoreCommand),
    ...stepIf(
      away.length,
      'If it is a new machine, forget the lost hosts',
      away.map((name) => sh`skep host forget ${name}`).join(' && '),
    ),
    ...stepIf(away.length, 'Install an agent on it', 'skep host add'),
    ...stepIf(
      isAutolocked(cluster.swarm?.spec),
      'Unlock it with the key from the time of the copy. With autolock, you must restore a majority of the managers',
      'skep swarm unlock --host HOST --unlock-key-file FILE',
    ),
    ...stepIf(
      managers.length > 1,
      'It has no majority on its own. Follow the advice to continue with one manager',
      sh`skep cluster advice ${cluster.name}`,
    ),
    nextStep('The swarm returns to the time of the copy. Deploy again what you changed since'),
  ];
};

const listRebuildSteps = (
  { clusters, hosts }: RecoveryDeps,
  { name, nodes, adoptedAt }: Cluster,
  stacks: readonly string[],
  losses: readonly Loss[],
): NextStep[] => {
  const names = new Set(clusters.list().map((cluster) => cluster.name));
  let number = 2;
  while (names.has(`${name}-${number}`)) number += 1;
  const newName = `${name}-${number}`;
  const members = [...nodes.keys()]
    .flatMap((id) => hosts.findByMember(id) ?? [])
    .filter(({ status, report }) => status === 'CONNECTED' && report?.swarm)
    .map((host) => host.name)
    .sort();
  const [first = 'HOST', ...others] = members;
  const skep = sh`skep --cluster ${newName}`;
  const text =
    'Save this advice and the exports first: neither is available afterwards. Then let the remaining hosts leave the old swarm. This stops all tasks; volumes stay';
  const isLost = (kind: Loss['kind']): boolean => losses.some((loss) => loss.kind === kind);
  return [
    // A cluster that was never adopted is read-only, and adopting it needs a manager.
    ...(adoptedAt === null || members.length === 0
      ? [nextStep(`${text}. On each of them`, 'docker swarm leave --force')]
      : [
          nextStep(
            text,
            sh`skep cluster dissolve ${name} --confirm ${name} --override MEMBERS_LEFT_BEHIND --reason 'moving to a new swarm'`,
          ),
        ]),
    nextStep('Create the new swarm', sh`skep swarm init --host ${first} --name ${newName}`),
    ...stepIf(
      others.length,
      'Join the other hosts. Promote two of them, so that this does not happen again',
      `${skep} swarm join ${others.map((host) => sh`--host ${host}`).join(' ')}`,
    ),
    ...stepIf(isLost('SECRET'), 'Create each secret again', `${skep} secret create NAME FILE`),
    ...stepIf(
      isLost('CONFIG'),
      'Create each config that the export lacks',
      `${skep} config create NAME FILE`,
    ),
    ...stepIf(
      isLost('NETWORK'),
      'Create each network that belongs to no stack',
      `${skep} network create NAME`,
    ),
    ...stepIf(
      isLost('NODE_LABEL'),
      'Set the node labels again',
      `${skep} node update --label-add KEY=VALUE NODE`,
    ),
    ...stepIf(
      stacks.length > 0 || isLost('SERVICE'),
      'If you use private registries, save their credentials again',
      `${skep} registry add --username USER REGISTRY`,
    ),
    ...stepIf(
      stacks.length,
      'Deploy the stacks. First tie each service with a local volume to the node that has its data',
      forEachStack(stacks, `${skep} stack deploy -c "$stack/stack.yml" "$stack"`),
    ),
    ...stepIf(isLost('SERVICE'), 'Create the other services again. Their specs are in services.json'),
  ];
};

/** The other nodes look for the only manager at its old address. It can still be read, but not restored. */
const isCutOff = ({ nodes }: Cluster, [only, ...others]: readonly ObservedManager[]): boolean =>
  only !== undefined &&
  others.length === 0 &&
  findAddressChange(only) !== null &&
  [...nodes.values()].some(({ id, status }) => id !== only.node.id && status.state !== 'READY');

/**
 * Returns null while the cluster has a manager that it can continue with.
 * @param withConfigs whether the caller may export the contents of configs.
 */
export const planRecovery = async (
  deps: RecoveryDeps,
  cluster: Cluster,
  withConfigs: boolean,
): Promise<RecoveryPlan | null> => {
  const managers = listManagers(cluster, deps.hosts);
  const isLost = cluster.readError !== null && areAllLost(managers);
  if (cluster.dissolvedAt || !(isLost || isCutOff(cluster, managers))) return null;
  const known = await deps.lastKnown.getState(cluster.id);
  const services = known?.services(cluster.id) ?? [];
  const stacks = await listExportableStacks(deps, cluster.id, services, !isLost);
  const losses = await listLosses(deps, cluster, services, { hasManager: !isLost, withConfigs });
  const files = await listMountedFiles(deps, cluster.id, services, losses);
  return {
    observedAt: known?.readAt(cluster.id).services ?? null,
    exportSteps: listExportSteps(cluster.name, stacks, losses, files, withConfigs),
    restoreSteps: isLost ? listRestoreSteps(cluster, managers) : [],
    rebuildSteps: listRebuildSteps(deps, cluster, stacks, losses),
    losses,
  };
};
