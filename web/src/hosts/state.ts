// Derives a host's display state and usable addresses.
import { isDockerInterface } from '../../../shared/docker-interface.ts';
import { isLoopbackHost } from '../../../shared/loopback.ts';
import type { HostSummaryFragment } from '../../generated/documents.ts';
import type { StateName } from '../ui/state.tsx';

export type HostSummary = HostSummaryFragment;

/** Returns null unless the host's install command is joining it, or could not. */
export const getAutoJoinState = ({
  autoJoin,
  status,
  retiredAt,
  node,
}: HostSummary): readonly ['busy' | 'warn' | 'bad', string] | null => {
  if (!autoJoin || status !== 'CONNECTED' || retiredAt) return null;
  const { state, isFailing, cause } = autoJoin;
  if (state === 'HELD') return ['warn', 'Joined, but kept drained'];
  if (isFailing) return ['bad', 'Join keeps failing'];
  if (state === 'WAITING') return ['busy', cause ? 'Waiting to join' : 'Joining'];
  return state === 'FAILED' && !node ? ['bad', 'Join failed'] : null;
};

/** An ephemeral host is expected to vanish. If Skep cannot remove it, a problem says so. */
export const hasVanished = ({ isEphemeral, status }: HostSummary): boolean =>
  isEphemeral && status === 'DISCONNECTED';

/** A host that works is described as if it had no node, because otherwise the node's state is shown. */
export const getHostState = (host: HostSummary): readonly [StateName, string] => {
  const { status, retiredAt, engineFailure, swarm } = host;
  if (status === 'QUARANTINED') return ['bad', 'In quarantine'];
  // A decommissioned host needs attention only if it is back and still acts as a member.
  if (
    retiredAt &&
    status !== 'REVOKED' &&
    (status !== 'CONNECTED' || (swarm?.membership ?? 'NONE') === 'NONE')
  )
    return ['off', 'Decommissioned'];
  if (status === 'DISCONNECTED')
    return [host.isEphemeral && !host.node ? 'off' : 'bad', 'Agent not connected'];
  if (status === 'REVOKED') return ['off', 'Revoked'];
  if (status === 'ENROLLED') return ['busy', 'Not connected yet'];
  if (engineFailure) return ['bad', 'Docker does not answer'];
  if (swarm?.localState === 'LOCKED') return ['bad', 'Locked'];
  if (swarm?.localState === 'ERROR') return ['bad', 'Swarm error'];
  if (swarm?.membership === 'ORPHANED') return ['warn', 'Left behind by its swarm'];
  return (
    getAutoJoinState(host) ?? ['off', swarm?.membership === 'NONE' ? 'Not in a swarm' : 'In an unknown swarm']
  );
};

/** Whether the host is connected and not in a swarm. */
export const isAvailableToJoin = ({ status, swarm }: HostSummary): boolean =>
  status === 'CONNECTED' && swarm?.membership === 'NONE';

/**
 * Returns the addresses at which other hosts may reach this one. Addresses of Docker’s own bridges come last.
 */
export const getReachableAddresses = ({ addresses }: HostSummary): HostSummary['addresses'] =>
  addresses
    .filter(({ address }) => !isLoopbackHost(address) && !/^(169\.254\.|fe[89ab])/i.test(address))
    .toSorted((a, b) => Number(isDockerInterface(a.interface)) - Number(isDockerInterface(b.interface)));
