// Saves the state of a service as a version before a write replaces it.
import type { Run } from '../../operations/action.ts';
import { type EngineSpecs, saveServiceState } from '../versions/service-state.ts';
import type { Version } from '../versions/version.ts';
import type { ServicesDeps } from './deps.ts';
import type { ServiceRead } from './read.ts';
import { getRolloutStatus } from './rollout/rollout-status.ts';

export const toEngineSpecs = ({ service: { id, name }, stored }: ServiceRead): EngineSpecs => ({
  id,
  name,
  ...stored,
});

/** Saves the state that a write is about to replace. */
export const saveBeforeWrite = (
  { versions }: Pick<ServicesDeps, 'versions'>,
  run: Run,
  clusterId: string,
  read: ServiceRead,
): Promise<Version | null> =>
  saveServiceState(versions, clusterId, run.operation, toEngineSpecs(read), getRolloutStatus(read).isReached);
