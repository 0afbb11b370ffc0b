// The overlay networks of a cluster and the services that are attached to them, read live through a manager.
import type { AttachedService, Network } from '../../../protocol/results/networks.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import { Failure } from '../../platform/failure.ts';
import { remedies } from '../../platform/remedies.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';

export type Networks = ResultOf<'ReadNetworks'>;

/**
 * Starts a new read.
 * @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, or the engine's error.
 */
export const readNetworks = async (
  deps: ManagerDeps,
  clusterId: string,
  withoutServices = false,
): Promise<Networks> => {
  const body = { kind: 'ReadNetworks', withoutServices } as const;
  const { networks, services } = await queryManager(deps, clusterId, body);
  // A service may refer to a network by name instead of id, as its creator wrote it.
  const resolveId = (ref: string): string =>
    networks.some(({ id }) => id === ref) ? ref : (networks.find(({ name }) => name === ref)?.id ?? ref);
  return {
    networks,
    services: services.map((service) => ({
      ...service,
      networks: service.networks.map((attachment) => ({ ...attachment, id: resolveId(attachment.id) })),
    })),
  };
};

/** A catch handler for callers that only need names: it treats a failed read as no networks. */
export const emptyNetworksOnFailure = (error: unknown): Networks => {
  if (error instanceof Failure) return { networks: [], services: [] };
  throw error;
};

/** Returns the services that are attached to the network, sorted by name. */
export const listAttachedServices = (
  services: readonly AttachedService[],
  networkId: string,
): AttachedService[] =>
  services
    .filter(({ networks }) => networks.some(({ id }) => id === networkId))
    .sort((a, b) => (a.name < b.name ? -1 : 1));

/**
 * Finds a network by full id or exact name, as Docker does.
 * @throws Failure NOT_FOUND
 */
export const findNetwork = (networks: readonly Network[], ref: string): Network => {
  const found = networks.find(({ id }) => id === ref) ?? networks.find(({ name }) => name === ref);
  if (!found) throw new Failure('NOT_FOUND', `no network ${ref}`, remedies.listNetworks);
  return found;
};
