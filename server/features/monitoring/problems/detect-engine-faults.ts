// Detects known faults of a cluster's engines. They share one note, because distributions backport fixes without
// changing the version. Only versions that cannot work together get a warning.
import type { Network } from '../../../../protocol/results/networks.ts';
import { abbreviateList, formatNames, formatSortedNames } from '../../../../shared/format-names.ts';
import { engineFaults, hasEngineFault, listEngineFaults } from '../../../hosts/preflight/engine-faults.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { compareVersions } from '../../../swarm/clusters/managers/suitable-managers.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { DetectedProblem } from './problem.ts';

type EngineCluster = Pick<Cluster, 'id' | 'name' | 'nodes'>;
type NetworkState = Pick<SwarmState, 'networks' | 'services'>;

const maxNamedFaults = 2;
const maxNamedVersions = 3;

/** The containers on an attachable network are unknown, so such a network always counts. */
const listEncryptedNetworksInUse = (state: NetworkState, clusterId: string): Network[] =>
  (state.networks(clusterId) ?? []).filter(
    ({ id, name, encrypted, attachable, ingress }) =>
      encrypted &&
      (attachable ||
        state
          .services(clusterId)
          .some(({ networks, ports }) =>
            ingress
              ? ports.some(({ mode }) => mode === 'ingress')
              : networks.includes(id) || networks.includes(name),
          )),
  );

const createBase = ({
  id,
  name,
}: EngineCluster): Pick<DetectedProblem, 'clusterId' | 'subject' | 'since' | 'graceMs'> => ({
  clusterId: id,
  subject: { kind: 'CLUSTER', id, name },
  since: null,
  graceMs: 0,
});

/** The note names versions instead of nodes, so that it does not change whenever a node joins. */
const detectKnownFaults = (cluster: EngineCluster, usesEncryption: boolean): DetectedProblem[] => {
  const versions = [...new Set(Array.from(cluster.nodes.values(), ({ engineVersion }) => engineVersion))]
    .filter((version) => listEngineFaults([version], usesEncryption).length > 0)
    .sort(compareVersions);
  const faults = listEngineFaults(versions, usesEncryption).map((name) => engineFaults[name]);
  if (faults.length === 0) return [];
  const fixedIn = faults
    .flatMap(({ affected }) => affected.map(([, version]) => version))
    .sort(compareVersions)
    .at(-1);
  const messages = abbreviateList(
    faults.map(({ message }) => message),
    maxNamedFaults,
  );
  return [
    {
      ...createBase(cluster),
      kind: 'ENGINE_FAULTS',
      severity: 'NOTE',
      what: `${cluster.name} has engines with known faults`,
      cause: `Docker fixed these after Engine ${formatNames(versions, maxNamedVersions)}: ${messages.join('; ')}. Your distribution may have backported the fixes`,
      next: viewStep(
        `Upgrade Docker Engine to ${fixedIn} or later, managers first. List the versions`,
        skep.listNodes(),
      ),
    },
  ];
};

const detectIncompatibleEngines = (
  cluster: EngineCluster,
  networks: readonly Network[],
): DetectedProblem[] => {
  if (networks.length === 0) return [];
  // A node that is Down has no traffic, and may return with another version.
  const nodes = [...cluster.nodes.values()].filter(
    ({ status, engineVersion }) => status.state !== 'DOWN' && /^\d/.test(engineVersion),
  );
  const faulty = nodes.filter(({ engineVersion }) => hasEngineFault(engineVersion, 'ENCRYPTION_INDEX'));
  if (faulty.length === 0 || faulty.length === nodes.length) return [];
  const hostnames = formatSortedNames(faulty.map(({ hostname }) => hostname));
  const versions = formatSortedNames(faulty.map(({ engineVersion }) => engineVersion));
  return [
    {
      ...createBase(cluster),
      kind: 'ENGINES_INCOMPATIBLE',
      severity: 'WARNING',
      what: `${cluster.name} mixes engines that cannot share encrypted networks`,
      cause: `Engine ${versions} on ${hostnames} exchanges no encrypted traffic with the other nodes, which affects ${formatSortedNames(networks.map(({ name }) => name))}`,
      next: viewStep(
        `Upgrade Docker Engine on ${hostnames} to 29.2.1 or later. List the versions`,
        skep.listNodes(),
      ),
    },
  ];
};

export const detectEngineFaults = (cluster: EngineCluster, state: NetworkState): DetectedProblem[] => {
  const networks = listEncryptedNetworksInUse(state, cluster.id);
  return [
    ...detectIncompatibleEngines(cluster, networks),
    ...detectKnownFaults(cluster, networks.length > 0),
  ];
};
