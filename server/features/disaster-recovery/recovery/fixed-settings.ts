// Reads the settings that only the creation of a swarm can set.
import type { SwarmObservation } from '../../../swarm/clusters/observe/observation.ts';

export type FixedSettings = Pick<SwarmObservation, 'defaultAddrPool' | 'subnetSize' | 'dataPathPort'>;

/** An engine reports a default either as its value or as empty, depending on how the swarm was created. */
export const getFixedSettings = (swarm: FixedSettings | null): FixedSettings => ({
  defaultAddrPool: swarm?.defaultAddrPool.length ? swarm.defaultAddrPool : ['10.0.0.0/8'],
  subnetSize: swarm?.subnetSize || 24,
  dataPathPort: swarm?.dataPathPort || 4789,
});
