// Keeps callers who are limited to stacks from publishing the ports on which the nodes of the swarm talk to each other.
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { defaultDataPathPort, gossipPort, managerPort } from '../../../../hosts/preflight/pairs.ts';
import type { Cluster } from '../../../../swarm/clusters/cluster.ts';
import { readServiceOptions } from '../../../../swarm/services/options.ts';
import type { Service } from '../../../../swarm/services/swarm-service.ts';

const listSwarmPorts = ({ swarm, nodes }: Cluster): string[] => [
  ...[...nodes.values()]
    .flatMap(({ managerStatus }) => /:(\d+)$/.exec(managerStatus?.address ?? '')?.[1] ?? [])
    .map((port) => `${port}/tcp`),
  `${managerPort}/tcp`,
  `${gossipPort}/tcp`,
  `${gossipPort}/udp`,
  `${swarm?.dataPathPort || defaultDataPathPort}/udp`,
];

const listPublished = ({ ports }: Pick<Service, 'ports'>): string[] =>
  ports.map(({ published, protocol }) => `${published}/${protocol}`);

/** @param before the running service, or null. A port that it publishes now may stay. */
export const findSwarmPortProblems = (
  cluster: Cluster,
  spec: ServiceSpec,
  before: Service | null,
): string[] => {
  const added = listPublished(readServiceOptions(spec, 'ports')).filter(
    (port) => !(before && listPublished(before).includes(port)),
  );
  const reserved = new Set(added.length > 0 ? listSwarmPorts(cluster) : []);
  return added
    .filter((port) => reserved.has(port))
    .map((port) => `the swarm itself uses port ${port}; publish another one`);
};
