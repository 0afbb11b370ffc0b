// Derives a host's display state and usable addresses.
import { isLoopbackHost } from '../../../shared/loopback.ts';
import type { HostSummaryFragment } from '../../generated/documents.ts';
import type { StateName } from '../ui/state.tsx';

export type HostSummary = HostSummaryFragment;

/** A host that works is described as if it had no node, because otherwise the node's state is shown. */
export const getHostState = ({
  status,
  retiredAt,
  engineFailure,
  swarm,
}: HostSummary): readonly [StateName, string] => {
  if (status === 'QUARANTINED') return ['bad', 'In quarantine'];
  // A retired machine needs attention only if it is back and still acts as a member.
  if (
    retiredAt &&
    status !== 'REVOKED' &&
    (status !== 'CONNECTED' || (swarm?.membership ?? 'NONE') === 'NONE')
  )
    return ['off', 'Retired'];
  if (status === 'DISCONNECTED') return ['bad', 'Agent not connected'];
  if (status === 'REVOKED') return ['off', 'Revoked'];
  if (status === 'ENROLLED') return ['busy', 'Not connected yet'];
  if (engineFailure) return ['bad', 'Docker does not answer'];
  if (swarm?.localState === 'LOCKED') return ['bad', 'Locked'];
  if (swarm?.localState === 'ERROR') return ['bad', 'Swarm error'];
  if (swarm?.membership === 'ORPHANED') return ['warn', 'Left behind by its swarm'];
  return swarm?.membership === 'NONE' ? ['off', 'Not in a swarm'] : ['off', 'In an unknown swarm'];
};

/** Whether the host is connected and not in a swarm. */
export const isAvailableToJoin = ({ status, swarm }: HostSummary): boolean =>
  status === 'CONNECTED' && swarm?.membership === 'NONE';

/**
 * Returns the addresses at which other hosts may reach this one. Addresses of Docker’s own bridges come last.
 */
export const getReachableAddresses = ({ addresses }: HostSummary): HostSummary['addresses'] => {
  const isDockerInterface = (name: string) => /^(docker|br-|veth)/.test(name);
  return addresses
    .filter(({ address }) => !isLoopbackHost(address) && !/^(169\.254\.|fe[89ab])/i.test(address))
    .toSorted((a, b) => Number(isDockerInterface(a.interface)) - Number(isDockerInterface(b.interface)));
};
