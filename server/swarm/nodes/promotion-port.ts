// Checks before a promotion that the managers can connect to the node's manager port. A firewall that blocks this port
// does not affect a worker, but takes the node down once it is promoted.
import { capitalize } from '../../../shared/wording.ts';
import { parseManagerPort } from '../../hosts/addresses.ts';
import type { Host } from '../../hosts/host.ts';
import { checkBlockedPorts } from '../../hosts/preflight/blocked-ports.ts';
import { managerPort } from '../../hosts/preflight/pairs.ts';
import type { ProbeEnd, ProbeLink, ProbePorts } from '../../hosts/preflight/probe-ports.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import type { Database } from '../../platform/database/database.ts';
import { Failure } from '../../platform/failure.ts';
import { nextStep } from '../../platform/next-step.ts';
import { readSentAddresses } from '../clusters/actions/member-addresses.ts';
import { isReachable } from '../clusters/health/quorum.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

export type PromotionPortDeps = { hosts: Hosts; db: Database; probePorts: ProbePorts };

/** The new managers also probe each other. Any further node is probed when its turn comes. */
const maxProbedNodes = 20;

const findConnectedHost = (hosts: Hosts, { id }: NodeObservation): Host | null => {
  const host = hosts.findByNode(id);
  return host?.status === 'CONNECTED' ? host : null;
};

const toProbeEnd = (hosts: Hosts, node: NodeObservation): ProbeEnd => {
  const host = findConnectedHost(hosts, node);
  return {
    hostId: host?.id ?? null,
    name: host?.name ?? node.hostname,
    address: host?.report?.swarm?.nodeAddress || null,
    dataPath: null,
    isMember: true,
  };
};

/**
 * Docker does not report the port on which a worker would listen. Unless Skep has joined the node, the default is
 * assumed, but only if a manager uses it too.
 */
const findListenPort = async (
  { hosts, db }: PromotionPortDeps,
  managers: readonly NodeObservation[],
  node: NodeObservation,
): Promise<number | null> => {
  const host = hosts.findByNode(node.id);
  const sent = host && (await readSentAddresses(db, host.id, node.id));
  if (sent) return parseManagerPort(sent.listenAddr);
  const ports = managers.map(({ managerStatus }) => parseManagerPort(managerStatus?.address ?? null));
  return ports.includes(managerPort) ? managerPort : null;
};

/** Only a block that a probe has proved fails the safety check. A node that cannot be probed gets a warning. */
export const checkPromotionPorts = async (
  deps: PromotionPortDeps,
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Promise<{ guards: Guard[]; warnings: Warning[] }> => {
  // The engine of a node that is promoted already needs the port itself.
  const workers = targets
    .filter(({ role, managerStatus }) => role === 'WORKER' && managerStatus === null)
    .slice(0, maxProbedNodes);
  if (workers.length === 0) return { guards: [], warnings: [] };
  const managers = nodes.filter(isReachable);
  const ports = await Promise.all(workers.map((node) => findListenPort(deps, managers, node)));
  const ends: ProbeEnd[] = [...workers, ...managers].map((node, index) => ({
    ...toProbeEnd(deps.hosts, node),
    unusedPort: ports[index] ?? null,
  }));
  const links = ends.flatMap(({ hostId, unusedPort: port }, to): ProbeLink[] =>
    hostId && port
      ? ends.flatMap((_, from) => (from === to ? [] : { from, to, port, protocol: 'tcp', isData: false }))
      : [],
  );
  const { links: probed, observations } = await deps.probePorts(ends, links);
  const blocked = probed.filter(({ isProvenBlocked }) => isProvenBlocked);
  const explainUnprobed = (index: number): string | null => {
    const observation = observations[index];
    if (observation instanceof Failure) return observation.message;
    return observation ? null : `${ends[index]?.name} has no connected agent`;
  };
  const managerReasons = managers.map((_, index) => explainUnprobed(workers.length + index));
  const managerReason = managerReasons.includes(null) ? null : managerReasons[0];
  return {
    guards: checkBlockedPorts(ends, blocked).map(({ message, remedy }) => ({
      guard: 'PORT_BLOCKED',
      message: `${message}; ${remedy}`,
      title: message,
      nextSteps: remedy === null ? [] : [nextStep(capitalize(remedy))],
    })),
    warnings: workers.flatMap(({ id, hostname }, index): Warning[] => {
      const [port, reason] = [ports[index], explainUnprobed(index) ?? managerReason];
      if (!port || !reason) return [];
      const message = `${port}/tcp of ${hostname} was not tested: ${reason}. If a firewall blocks this port, the promotion takes the node down`;
      return [{ code: 'NOT_PROBED', message, target: id }];
    }),
  };
};
