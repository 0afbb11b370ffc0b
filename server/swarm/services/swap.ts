// The swap settings of a service need Engine 29. Older engines and agents drop them without an error.
import { getAtPath, type Json } from '../../../shared/json.ts';
import { sh } from '../../../shared/shell-quote.ts';
import type { Warning } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import { type Cluster, findLeader } from '../clusters/cluster.ts';
import { compareVersions } from '../clusters/managers/suitable-managers.ts';

const swapPaths = ['TaskTemplate.Resources.SwapBytes', 'TaskTemplate.Resources.MemorySwappiness'];
const swapFlags = '--memory-swap and --memory-swappiness';

/** A development build without a version number does not count as an old engine. */
const isTooOld = (version: string): boolean => /^\d/.test(version) && compareVersions(version, '29') < 0;

/** Whether `spec` has a swap setting that `other` lacks or has with another value. */
export const setsSwap = (spec: Json | null | undefined, other?: Json | null): boolean =>
  swapPaths.some((path) => getAtPath(spec, path) != null && getAtPath(spec, path) !== getAtPath(other, path));

/**
 * @returns a warning about the nodes that would ignore the swap settings
 * @throws Failure INVALID_ARGUMENT when the leader would not store them
 */
export const checkSwapSupport = (
  cluster: Cluster,
  spec: Json | null | undefined,
  before?: Json,
): Warning[] => {
  if (!setsSwap(spec, before)) return [];
  const leader = findLeader(cluster);
  if (leader && isTooOld(leader.engineVersion))
    throw new Failure(
      'INVALID_ARGUMENT',
      `${swapFlags} need Docker Engine 29 or newer, but the leader ${leader.hostname} has ${leader.engineVersion}`,
      'leave them out, or update Docker on the managers',
    );
  const outdated = [...cluster.nodes.values()].filter(({ engineVersion }) => isTooOld(engineVersion));
  if (outdated.length === 0) return [];
  const message = `tasks on ${outdated.map(({ hostname }) => hostname).join(', ')} ignore ${swapFlags}. Update Docker there to Engine 29 or newer`;
  return [{ code: 'MIXED_ENGINES', message, target: null }];
};

/** Agents of earlier releases create services with an API version that lacks the settings, but update them with it. */
export const swapDroppedFailure = (service: string): Failure =>
  new Failure(
    'NOT_OBSERVED',
    `${service} was created without its swap settings, because the agent of the manager is too old`,
    `update the agents, and set them now: skep service update --memory-swap BYTES --memory-swappiness PERCENT ${sh`${service}`}`,
  );
