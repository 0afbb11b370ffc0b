// Lists what a rebuild does not bring back.
import type { Cluster } from '../../swarm/clusters/cluster.ts';
import { formatRecord, holdsLocalData } from '../../swarm/services/inventory/record.ts';
import type { DataTracker } from '../../swarm/services/inventory/tracker.ts';
import type { LostState } from './lost-state.ts';

/** A rebuild restores networks and node labels. Their kinds remain for the clients that name them. */
export const lossKinds = {
  SECRET: 'Values of secrets, which Skep never stores',
  CONFIG: 'Contents of configs that no stored version has',
  SERVICE: 'Services that are not created, such as one-shots',
  NETWORK: 'Networks',
  NODE_LABEL: 'Node labels',
  LOCAL_DATA: 'Volumes and bind mounts on the lost managers, which a copy of the swarm’s state lacks too',
  ANONYMOUS_DATA: 'Anonymous volumes, which new tasks do not get',
} as const;
export type Loss = { kind: keyof typeof lossKinds; names: string[] };

export const listAnonymousRecords = (dataTracker: DataTracker, clusterId: string) =>
  [...dataTracker.listAnonymousData(clusterId).values()].flat().filter(holdsLocalData);

/** @param lostNodeIds the managers whose machines are gone. */
export const listLosses = (
  dataTracker: DataTracker,
  cluster: Cluster,
  { files, services }: LostState,
  lostNodeIds: readonly string[],
): Loss[] => {
  const listUnstored = (kind: string): string[] =>
    files.filter((file) => file.kind === kind && file.data === null).map(({ name }) => name);
  const namesByKind: Partial<Record<Loss['kind'], string[]>> = {
    SECRET: listUnstored('SECRET'),
    CONFIG: listUnstored('CONFIG'),
    SERVICE: services.filter(({ obstacle }) => obstacle !== null).map(({ name }) => name),
    LOCAL_DATA: lostNodeIds
      .flatMap((id) => dataTracker.listStoredData(id))
      .map(({ source, hostname }) => `${source} on ${hostname}`),
    ANONYMOUS_DATA: listAnonymousRecords(dataTracker, cluster.id).map(formatRecord),
  };
  return (Object.keys(lossKinds) as Loss['kind'][])
    .map((kind) => ({ kind, names: [...new Set(namesByKind[kind])].sort() }))
    .filter(({ names }) => names.length > 0);
};
