// Determines which hosts probe each other in a preflight:
// https://docs.docker.com/engine/swarm/swarm-tutorial/#open-protocols-and-ports-between-the-hosts
import type { ProbeLink } from './probe-ports.ts';

/** The port on which managers listen for other nodes. */
export const managerPort = 2_377;
/** The gossip port of overlay networks, for both TCP and UDP. */
export const gossipPort = 7_946;
/** The VXLAN port. `docker swarm init --data-path-port` overrides it. */
export const defaultDataPathPort = 4_789;

/** Names the ports that all nodes need between each other. */
export const formatOverlayPorts = (dataPathPort: number | null | undefined): string =>
  `${gossipPort}/tcp, ${gossipPort}/udp and ${dataPathPort || defaultDataPathPort}/udp`;

/**
 * A host's role in the probes. `isNamed` means that the preflight was requested for it. `managerListenPort`
 * is null unless it is or will be a manager.
 */
export type PairEnd = { isNamed: boolean; managerListenPort: number | null };

/** Up to this many hosts, every pair is probed. */
const maxFullMeshHosts = 50;
const neighborCount = 10;

/**
 * Returns the links for all ports in one direction.
 * @param targetManagerPort null if the target is not a manager.
 */
export const buildProbeLinks = (
  from: number,
  to: number,
  targetManagerPort: number | null,
  dataPathPort: number,
): ProbeLink[] => {
  const control = { from, to, isData: false };
  return [
    ...(targetManagerPort === null
      ? []
      : [{ ...control, port: targetManagerPort, protocol: 'tcp' as const }]),
    { ...control, port: gossipPort, protocol: 'tcp' },
    { ...control, port: gossipPort, protocol: 'udp' },
    { from, to, port: dataPathPort, protocol: 'udp', isData: true },
  ];
};

/**
 * Returns both directions of each pair that includes a named host. With more than 50 hosts, each named host
 * is only paired with the existing managers and the next ten hosts in the list.
 * @returns `leftOut`: the number of skipped pairs.
 */
export const planProbeLinks = (
  ends: readonly PairEnd[],
  dataPathPort: number,
): { links: ProbeLink[]; leftOut: number } => {
  const links: ProbeLink[] = [];
  let leftOut = 0;
  const isNear = (a: number, b: number): boolean => (b - a + ends.length) % ends.length <= neighborCount;
  for (const [a, first] of ends.entries())
    for (const [b, second] of ends.entries()) {
      if (a >= b || !(first.isNamed || second.isNamed)) continue;
      const isIncluded =
        ends.length <= maxFullMeshHosts ||
        (first.managerListenPort !== null && !first.isNamed) ||
        (second.managerListenPort !== null && !second.isNamed) ||
        (first.isNamed && isNear(a, b)) ||
        (second.isNamed && isNear(b, a));
      if (isIncluded)
        links.push(
          ...buildProbeLinks(a, b, second.managerListenPort, dataPathPort),
          ...buildProbeLinks(b, a, first.managerListenPort, dataPathPort),
        );
      else leftOut += 1;
    }
  return { links, leftOut };
};
