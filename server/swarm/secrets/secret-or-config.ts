// What a swarm keeps for its services: secrets and configs, read live through a manager and without any value.
import * as z from 'zod';
import type { SecretOrConfig, UsingService } from '../../../protocol/results/secrets.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import { Failure } from '../../platform/failure.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';

/**
 * `most`: of a value in bytes, as the managers have it: less than 500 KiB and 1,000 KiB (Docker's documents say 500 kB and
 * 1,000 kB). swarmkit manager/controlapi/secret.go and config.go.
 */
export const keptKinds = {
  SECRET: { singular: 'secret', all: 'secrets', most: 511_999, read: 'ReadSecrets' },
  CONFIG: { singular: 'config', all: 'configs', most: 1_023_999, read: 'ReadConfigs' },
} as const;
export type KeptKind = keyof typeof keptKinds;

/** swarmkit manager/controlapi/secret.go, isValidSecretOrConfigName. */
export const longestName = 64;
export const keptName = z
  .string()
  .trim()
  .max(longestName, `is longer than ${longestName} characters`)
  .regex(
    /^[a-zA-Z0-9]+(?:[a-zA-Z0-9-_.]*[a-zA-Z0-9])?$/,
    'must have letters and digits, with -, _ and . between them',
  );

/** Label of a new version: the name of the one whose place it takes. */
export const rotationLabel = 'skep.rotation-of';

export type Kept = SecretOrConfig;

/** A read begun now. @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, or the engine's. */
export const readKept = (
  deps: ManagerDeps,
  kind: KeptKind,
  clusterId: string,
  withoutServices = false,
): Promise<ResultOf<'ReadSecrets' | 'ReadConfigs'>> =>
  queryManager(deps, clusterId, { kind: keptKinds[kind].read, withoutServices });

/** Those that use it, by name. */
export const usersOf = (services: readonly UsingService[], id: string): UsingService[] =>
  services
    .filter(({ uses }) => uses.some((each) => each.id === id))
    .sort((a, b) => (a.name < b.name ? -1 : 1));

/** By full id or exact name, as Docker does. @throws Failure NOT_FOUND */
export const findKept = (kind: KeptKind, all: readonly Kept[], ref: string): Kept => {
  const found = all.find(({ id }) => id === ref) ?? all.find(({ name }) => name === ref);
  if (!found)
    throw new Failure('NOT_FOUND', `no ${keptKinds[kind].singular} ${ref}`, `list ${keptKinds[kind].all}`);
  return found;
};
