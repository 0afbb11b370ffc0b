// Reads a swarm's secrets and configs live through a manager, without their values.
import * as z from 'zod';
import type { SecretOrConfig, UsingService } from '../../../protocol/results/secrets.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import { Failure } from '../../platform/failure.ts';
import { remedies } from '../../platform/remedies.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';

/**
 * `maxBytes` is the limit that the managers enforce: less than 500 KiB and 1,000 KiB (Docker's documentation
 * states 500 kB and 1,000 kB). See swarmkit manager/controlapi/secret.go and config.go.
 */
export const secretOrConfigKinds = {
  SECRET: {
    singular: 'secret',
    plural: 'secrets',
    maxBytes: 511_999,
    read: 'ReadSecrets',
    listRemedy: remedies.listSecrets,
  },
  CONFIG: {
    singular: 'config',
    plural: 'configs',
    maxBytes: 1_023_999,
    read: 'ReadConfigs',
    listRemedy: remedies.listConfigs,
  },
} as const;
export type SecretOrConfigKind = keyof typeof secretOrConfigKinds;

/** swarmkit manager/controlapi/secret.go, isValidSecretOrConfigName. */
export const maxNameLength = 64;
export const secretOrConfigNameSchema = z
  .string()
  .trim()
  .max(maxNameLength, `is longer than ${maxNameLength} characters`)
  .regex(
    /^[a-zA-Z0-9]+(?:[a-zA-Z0-9-_.]*[a-zA-Z0-9])?$/,
    'must have letters and digits, with -, _ and . between them',
  );

/** The label on a rotated version that names the one it replaces. */
export const rotationLabel = 'skep.rotation-of';

export type { SecretOrConfig };

/**
 * Starts a fresh read. The result's `kept` field, a wire name, lists the secrets or configs.
 * @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, or the engine's failure.
 */
export const readSecretsOrConfigs = (
  deps: ManagerDeps,
  kind: SecretOrConfigKind,
  clusterId: string,
  withoutServices = false,
): Promise<ResultOf<'ReadSecrets' | 'ReadConfigs'>> =>
  queryManager(deps, clusterId, { kind: secretOrConfigKinds[kind].read, withoutServices });

/** Returns the services that use a secret or config, sorted by name. */
export const findServicesUsing = (services: readonly UsingService[], id: string): UsingService[] =>
  services
    .filter(({ uses }) => uses.some((reference) => reference.id === id))
    .sort((a, b) => (a.name < b.name ? -1 : 1));

/**
 * Finds a secret or config by full id or exact name, as Docker does.
 * @throws Failure NOT_FOUND
 */
export const findSecretOrConfig = (
  kind: SecretOrConfigKind,
  objects: readonly SecretOrConfig[],
  ref: string,
): SecretOrConfig => {
  const found = objects.find(({ id }) => id === ref) ?? objects.find(({ name }) => name === ref);
  if (!found)
    throw new Failure(
      'NOT_FOUND',
      `no ${secretOrConfigKinds[kind].singular} ${ref}`,
      secretOrConfigKinds[kind].listRemedy,
    );
  return found;
};
