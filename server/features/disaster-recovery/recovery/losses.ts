// Lists what a new swarm does not get back: from a rebuild, or from the exported stacks alone.

import { withoutPinLabels } from '../../../../shared/service-pins.ts';
import { formatRecord, holdsLocalData } from '../../../swarm/services/data/inventory/record.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { LastKnownDeps } from '../../deploy/stacks/export/last-known.ts';
import { readNewestContent } from '../../deploy/stacks/export/newest-content.ts';
import { getStackLabel } from '../../deploy/stacks/stack-state.ts';
import type { LostState } from './lost-state.ts';

export const lossKinds = {
  SECRET: 'Values of secrets, which Skep never stores',
  CONFIG: 'Contents of configs that the export lacks',
  SERVICE: 'Services that no exported stack has',
  NETWORK: 'Networks that belong to no stack',
  NODE_LABEL: 'Node labels',
  LOCAL_DATA: 'Volumes and bind mounts on the lost managers, which a copy of the swarm’s state lacks too',
  ANONYMOUS_DATA: 'Anonymous volumes, which new tasks do not get',
};
const rebuildLossKinds: typeof lossKinds = {
  ...lossKinds,
  CONFIG: 'Contents of configs that no stored version has',
  SERVICE: 'Services that are not created, such as one-time services',
};
export type Loss = { kind: keyof typeof lossKinds; text: string; names: string[] };

const toLosses = (texts: typeof lossKinds, namesByKind: Partial<Record<Loss['kind'], string[]>>): Loss[] =>
  (Object.keys(texts) as Loss['kind'][])
    .map((kind) => ({ kind, text: texts[kind], names: [...new Set(namesByKind[kind])].sort() }))
    .filter(({ names }) => names.length > 0);

const toNames = (items: readonly { name: string }[]): string[] => items.map(({ name }) => name);

const listLocalData = (dataTracker: DataTracker, nodeIds: readonly string[]): string[] =>
  nodeIds
    .flatMap((id) => dataTracker.listStoredData(id))
    .map(({ source, hostname }) => `${source} on ${hostname}`);

export const listAnonymousRecords = (dataTracker: DataTracker, clusterId: string) =>
  [...dataTracker.listAnonymousData(clusterId).values()].flat().filter(holdsLocalData);

/** @param lostNodeIds the managers whose machines are gone. */
export const listRebuildLosses = (
  dataTracker: DataTracker,
  clusterId: string,
  { files, services }: LostState,
  lostNodeIds: readonly string[],
): Loss[] =>
  toLosses(rebuildLossKinds, {
    SECRET: toNames(files.filter(({ kind }) => kind === 'SECRET')),
    CONFIG: toNames(files.filter(({ kind, data }) => kind === 'CONFIG' && data === null)),
    SERVICE: toNames(services.filter(({ obstacle }) => obstacle !== null)),
    LOCAL_DATA: listLocalData(dataTracker, lostNodeIds),
    ANONYMOUS_DATA: listAnonymousRecords(dataTracker, clusterId).map(formatRecord),
  });

/** Leaves out ANONYMOUS_DATA, which clients of 0.2.0 do not know. */
export const listExportLosses = async (
  { versions, dataTracker }: LastKnownDeps & { dataTracker: DataTracker },
  clusterId: string,
  { files, services, networks, nodes, hasValues }: LostState,
  { hasManager, withConfigs }: { hasManager: boolean; withConfigs: boolean },
): Promise<Loss[]> => {
  const stacks = new Set(hasManager || hasValues ? services.flatMap(({ stack }) => stack ?? []) : []);
  const isExported = (stack: string | null): boolean => stack !== null && stacks.has(stack);
  const storedIds = new Set<string | null>();
  for (const stack of stacks)
    for (const { id, data } of (await readNewestContent(versions, clusterId, stack)).configs)
      if (data !== null) storedIds.add(id);
  const missingFiles = files.filter(
    (file) => !(withConfigs && isExported(getStackLabel(file)) && (hasManager || storedIds.has(file.id))),
  );
  const managerIds = nodes.filter(({ managerStatus }) => managerStatus).map(({ id }) => id);
  return toLosses(lossKinds, {
    SECRET: toNames(files.filter(({ kind }) => kind === 'SECRET')),
    CONFIG: toNames(missingFiles.filter(({ kind }) => kind === 'CONFIG')),
    SERVICE: toNames(services.filter(({ stack }) => !isExported(stack))),
    NETWORK: toNames(networks.filter((network) => !network.ingress && !isExported(getStackLabel(network)))),
    NODE_LABEL: nodes.flatMap(({ hostname, labels }) =>
      Object.entries(withoutPinLabels(labels)).map(([key, value]) => `${key}=${value} on ${hostname}`),
    ),
    LOCAL_DATA: hasManager ? [] : listLocalData(dataTracker, managerIds),
  });
};
