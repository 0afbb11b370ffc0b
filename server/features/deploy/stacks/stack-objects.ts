// Looks up which stack the objects of a cluster belong to, for the checks of one request.
import type { ManagerDeps } from '../../../swarm/clusters/managers/query-manager.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { readNetworks } from '../../../swarm/networks/network.ts';
import { readSecretsOrConfigs } from '../../../swarm/secrets/secret-or-config.ts';
import type { ReadServices } from '../../../swarm/services/read.ts';
import { getStackLabel } from './stack-state.ts';

export type StackObjectDeps = ManagerDeps & { services: Pick<ReadServices, 'all'> };

export type StackObject = {
  id: string;
  name: string;
  stack: string | null;
  /** The stack in a service's previous spec. It is absent if there is no previous spec. */
  previousStack?: string | null;
};

export type StackObjectReader = {
  /** Finds an object by id, or else by name, as actions do. */
  find(kind: string, ref: string): Promise<StackObject | undefined>;
  listAll(): Promise<StackObject[]>;
};

const kinds = ['SERVICE', 'NETWORK', 'SECRET', 'CONFIG'] as const;
type Kind = (typeof kinds)[number];

const readObjects = async (deps: StackObjectDeps, clusterId: string, kind: Kind): Promise<StackObject[]> => {
  if (kind === 'SERVICE')
    return (await deps.services.all(clusterId)).map(({ id, name, labels, previous }) => ({
      id,
      name,
      stack: getStackName({ labels }),
      ...(previous && { previousStack: getStackName(previous) }),
    }));
  const objects =
    kind === 'NETWORK'
      ? (await readNetworks(deps, clusterId, true)).networks
      : (await readSecretsOrConfigs(deps, kind, clusterId, true)).kept;
  return objects.map(({ id, name, labels }) => ({ id, name, stack: getStackLabel({ labels }) }));
};

/** Reads each kind from a manager at most once. It finds no objects of other kinds. */
export const createStackObjectReader = (deps: StackObjectDeps, clusterId: string): StackObjectReader => {
  const cache: Partial<Record<Kind, Promise<StackObject[]>>> = {};
  const list = (kind: Kind): Promise<StackObject[]> => {
    cache[kind] ??= readObjects(deps, clusterId, kind);
    return cache[kind];
  };
  return {
    find: async (kind, ref) => {
      const knownKind = kinds.find((other) => other === kind);
      const objects = knownKind ? await list(knownKind) : [];
      return objects.find(({ id }) => id === ref) ?? objects.find(({ name }) => name === ref);
    },
    listAll: async () => (await Promise.all(kinds.map(list))).flat(),
  };
};
