// Says what to do about an engine that cannot start its node. Leaving the swarm deletes the node's state, so it is
// advised only for the errors that are known to need it.

import { capitalize } from '../../../../shared/wording.ts';
import { stripPort } from '../../../hosts/addresses.ts';
import type { Host } from '../../../hosts/host.ts';
import { findBlockedManagerPort, parseDialedAddress } from '../../../hosts/manager-port-error.ts';
import { hasEngineFault } from '../../../hosts/preflight/engine-faults.ts';
import { findLostNodeAddress } from '../../../hosts/renames.ts';
import { mutationStep, type NextStep, nextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../cluster.ts';
import { findEngineFault } from './host-faults.ts';
import { healthCauses } from './node-health.ts';

/** `reason` is a clause about the node. `repair` keeps the node, and is null if the host must join as a new one. */
export type SwarmErrorRemedy = { reason: string; repair: NextStep | null };

/** Returns the first sentence of the error with which the engine failed to start its node. */
export const getSwarmErrorText = (host: Host | null): string =>
  host?.report?.swarm?.error?.split('. ')[0] || 'its engine does not say why';

export const readEngineLogStep = (name: string): NextStep =>
  nextStep(
    `Find the cause in the log of Docker on ${name}. Correct it, then restart Docker there`,
    'journalctl --unit docker --lines 100 --no-pager',
  );

/** The errors of a raft log that cannot be read (swarmkit, manager/state/raft/storage/walwrap.go). */
const damagedRaftLogPattern = /irreparable WAL error|WAL error cannot be repaired|failed to decrypt WAL/;

/** Whether the engine can never start its node again, because its certificate has expired or its raft log is damaged. */
export const hasUnusableSwarmState = (host: Host): boolean => {
  const fault = findEngineFault(host);
  return (
    fault === 'CERTIFICATE_EXPIRED' ||
    (fault === 'SWARM_ERROR' && damagedRaftLogPattern.test(host.report?.swarm?.error ?? ''))
  );
};

/**
 * An older engine enters the raft group only through the address that it joined the swarm with
 * (nodes/join-addresses.ts). If no manager is there, it retries forever. By then it has discarded all other addresses,
 * and a restart does not help (measured on 20.10, 4 of 4 times).
 * @returns that address, or null if the engine has another error.
 */
export const findLostJoinAddress = (host: Host, cluster: Pick<Cluster, 'nodes'> | null): string | null => {
  const { engine, swarm } = host.report ?? {};
  if (!cluster || !engine || !hasEngineFault(engine.version, 'JOIN_ADDRESS')) return null;
  if (findEngineFault(host) !== 'SWARM_ERROR' || !swarm?.error?.includes("can't initialize raft node"))
    return null;
  const address = parseDialedAddress(swarm.error);
  const hasManager = [...cluster.nodes.values()].some(
    ({ managerStatus }) => managerStatus?.address === address,
  );
  return hasManager ? null : address;
};

/**
 * The node alternates between Down and Ready. Docker replaces its tasks each time, and starts a replacement there
 * while the old container is still shutting down. A paused node gets no replacement.
 */
const openPortStep = (host: Host, port: string, node: ObservedNode | undefined): NextStep => {
  const lost = findLostNodeAddress(host);
  const action = lost
    ? `give ${host.name} the address ${lost.old} back`
    : `open ${port} on ${host.name} for all nodes of the swarm`;
  const text = `${action}. The node becomes a manager by itself within a minute`;
  if (node?.availability !== 'ACTIVE') return nextStep(capitalize(text));
  return mutationStep(
    `First pause ${host.name}, or Docker may run two tasks on one volume there. Then ${text}. Activate it once its old tasks have stopped`,
    skep.setAvailability('PAUSE', [node.id]),
  );
};

/** Covers each error but a wrong clock. */
export const getSwarmErrorRemedy = (host: Host, cluster: Pick<Cluster, 'nodes'> | null): SwarmErrorRemedy => {
  const port = findBlockedManagerPort(host);
  const node = cluster?.nodes.get(host.membership?.nodeId ?? '');
  if (port) return { reason: healthCauses.MANAGER_PORT_BLOCKED, repair: openPortStep(host, port, node) };
  if (findEngineFault(host) === 'CERTIFICATE_EXPIRED')
    return { reason: healthCauses.CERTIFICATE_EXPIRED, repair: null };
  const joinAddress = findLostJoinAddress(host, cluster);
  if (joinAddress) {
    const worker = [...(cluster?.nodes.values() ?? [])].find(
      ({ role, status }) =>
        role === 'WORKER' && status.state === 'READY' && status.address === stripPort(joinAddress),
    );
    return {
      reason: `it joined the swarm through ${joinAddress}, which is no longer a manager, and its engine cannot reach the raft group any other way`,
      repair: worker
        ? viewStep(
            `Promote ${worker.hostname}. ${host.name} then follows within 30 seconds`,
            skep.promoteNodes([worker.id]),
          )
        : null,
    };
  }
  return {
    reason: `its engine reports an error: ${getSwarmErrorText(host)}`,
    repair: hasUnusableSwarmState(host) ? null : readEngineLogStep(host.name),
  };
};
