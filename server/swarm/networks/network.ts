// The overlay networks of a cluster and the services that are attached to them, read live through a manager.
import type { AttachedService, Network } from '../../../protocol/results/networks.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import { Failure } from '../../platform/failure.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';

export type Networks = ResultOf<'ReadNetworks'>;

/** A read begun now. @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, or the engine's. */
export const readNetworks = async (
  deps: ManagerDeps,
  clusterId: string,
  withoutServices = false,
): Promise<Networks> => {
  const body = { kind: 'ReadNetworks', withoutServices } as const;
  const { networks, services } = await queryManager(deps, clusterId, body);
  // A targets list may name a network by its name, as whoever made the service wrote it.
  const idOf = (ref: string): string =>
    networks.some(({ id }) => id === ref) ? ref : (networks.find(({ name }) => name === ref)?.id ?? ref);
  return {
    networks,
    services: services.map((service) => ({
      ...service,
      networks: service.networks.map((each) => ({ ...each, id: idOf(each.id) })),
    })),
  };
};

/** For whoever only wants their names: where they could not be read, there are none. */
export const noNetworks = (error: unknown): Networks => {
  if (error instanceof Failure) return { networks: [], services: [] };
  throw error;
};

/** Those that are attached to it, by name. */
export const attachedTo = (services: readonly AttachedService[], networkId: string): AttachedService[] =>
  services
    .filter(({ networks }) => networks.some(({ id }) => id === networkId))
    .sort((a, b) => (a.name < b.name ? -1 : 1));

/** By full id or exact name, as Docker does. @throws Failure NOT_FOUND */
export const findNetwork = (networks: readonly Network[], ref: string): Network => {
  const found = networks.find(({ id }) => id === ref) ?? networks.find(({ name }) => name === ref);
  if (!found) throw new Failure('NOT_FOUND', `no network ${ref}`, 'list networks');
  return found;
};
