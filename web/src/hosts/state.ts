// The state of a host in a few words.
import type { HostSummaryFragment } from '../../generated/documents.ts';
import type { StateName } from '../ui/state.tsx';

export type HostSeen = HostSummaryFragment;

export const stateOf = ({ status, engineFailure, swarm }: HostSeen): readonly [StateName, string] => {
  if (status === 'QUARANTINED') return ['bad', 'In quarantine'];
  if (status === 'DISCONNECTED') return ['bad', 'Not connected'];
  if (status === 'REVOKED') return ['off', 'Revoked'];
  if (status === 'ENROLLED') return ['busy', 'Not connected yet'];
  if (engineFailure) return ['bad', 'Docker does not answer'];
  if (swarm?.localState === 'LOCKED') return ['bad', 'Locked'];
  if (swarm?.localState === 'ERROR') return ['bad', 'Swarm error'];
  return ['ok', 'Connected'];
};

export const clusterText = ({ node, swarm }: HostSeen): string => {
  if (node) return node.cluster.name;
  if (swarm?.membership === 'ORPHANED') return 'Left behind by its swarm';
  return swarm?.membership === 'NONE' ? 'None' : 'Not known';
};

/** In no swarm, and able to join one. */
export const isFree = ({ status, swarm }: HostSeen): boolean =>
  status === 'CONNECTED' && swarm?.membership === 'NONE';

/** Addresses that others may reach it by. Those of Docker’s own bridges come last. */
export const ownAddresses = ({ addresses }: HostSeen): HostSeen['addresses'] => {
  const isDockers = (name: string) => /^(docker|br-|veth)/.test(name);
  return addresses
    .filter(({ address }) => !/^(127\.|169\.254\.|::1$|fe[89ab])/i.test(address))
    .toSorted((a, b) => Number(isDockers(a.interface)) - Number(isDockers(b.interface)));
};
