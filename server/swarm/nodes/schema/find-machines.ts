// Finds the hosts and nodes that machines are or were, for the filters of the nodes' history and of outages.

import { redactText } from '../../../../shared/redact.ts';
import { readRecords } from '../../../audit/read-records.ts';
import type { Context } from '../../../graphql/context.ts';
import { resolveNodeFilter } from '../../../graphql/node-filter.ts';
import { isHostInScope } from '../../../hosts/actions.ts';
import { Failure, invalidInput } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';
import { readHistoryRows } from '../history-query.ts';

/** Null means all clusters. */
type ClusterIds = readonly string[] | null;

const maxMachines = 100;

export const machinesDescription = `Any of these machines, at most ${maxMachines}: the id or name of a host or of one of its nodes, also if it is gone. Each means all nodes that the host has been, and those of the hosts that it replaced. A name also finds the machines that had it before. NOT_FOUND if one is unknown.`;

/** @throws Failure BAD_USER_INPUT */
export const assertMaxLength = (
  field: string,
  values: readonly string[] | null | undefined,
  max: number,
): void => {
  if (values && values.length > max)
    throw invalidInput(['filter', field], `${field} has more than ${max} values`, 'send several queries');
};

const toScope = (clusterIds: ClusterIds) => (clusterIds ? { clusterId: { in: [...clusterIds] } } : {});

/** Whether one of the ids is that of a host or node, also of one that is gone. */
const isKnownMachine = async (
  { db, hosts, clusters }: Context,
  ids: string[],
  clusterIds: ClusterIds,
): Promise<boolean> => {
  const isCurrent = (id: string): boolean => {
    const host = hosts.find(id);
    if (host) return isHostInScope(host, clusterIds);
    const cluster = clusters.findByNode(id);
    return cluster != null && (clusterIds?.includes(cluster.id) ?? true);
  };
  const scope = toScope(clusterIds);
  const nodeId = { in: ids };
  const where = { ...scope, OR: [{ nodeId }, { hostId: { in: ids } }] };
  const range = { above: null, below: null, order: 'desc', take: 1 } as const;
  return (
    ids.some(isCurrent) ||
    (await db.read.hostMembership.findFirst({ where })) !== null ||
    (await readHistoryRows(db.sql, { machineIds: ids, clusterIds }, range)).length > 0 ||
    (await readRecords(db.sql, { filter: { target: ids }, scope: clusterIds, ...range })).length > 0 ||
    (await db.read.outage.findFirst({ where })) !== null ||
    (clusterIds === null && (await db.read.formerHost.findFirst({ where: { id: { in: ids } } })) !== null) ||
    (await db.read.event.findFirst({ where: { ...scope, topic: 'NODE', subjectId: nodeId } })) !== null
  );
};

const resolveMachine = async (
  context: Context,
  machine: string,
  clusterIds: ClusterIds,
): Promise<string[]> => {
  const { target = [] } = await context
    .resolveAuditFilter({ machine }, clusterIds)
    .catch((error: unknown) => {
      if (error instanceof Failure && error.code === 'NOT_FOUND') return { target: [] };
      throw error;
    });
  // The audit log lacks the name of a node that nobody changed, and outages can outlive its records.
  const named = await context.db.sql.all<{ nodeId: string; clusterId: string }>(
    'SELECT DISTINCT "nodeId", "clusterId" FROM "Outage" WHERE "machineName" = ?',
    [machine.replaceAll('\0', '\uFFFD')],
  );
  const visible = named.filter(({ clusterId }) => clusterIds?.includes(clusterId) ?? true);
  const ids = [target, visible.map(({ nodeId }) => nodeId)].flat();
  // The audit log accepts any id, and an empty list would hide that it is wrong.
  if (ids.length > 0 && (await isKnownMachine(context, ids, clusterIds))) return ids;
  throw new Failure('NOT_FOUND', `no host or node ${redactText(machine.slice(0, 255))}`, remedies.listNodes);
};

type MachineFilter = Parameters<typeof resolveNodeFilter>[1] & {
  machines?: readonly string[] | null | undefined;
};

/**
 * Returns the ids of all hosts and nodes of the machines that the filter names, or null if it selects all.
 * @throws Failure NOT_FOUND, also if a machine was never in these clusters; AMBIGUOUS_REFERENCE; BAD_USER_INPUT.
 */
export const listMachineIds = async (
  context: Context,
  { machines, ...filter }: MachineFilter,
  clusterIds: ClusterIds,
): Promise<string[] | null> => {
  const node = resolveNodeFilter(context, filter, { machines });
  if (node !== null) return resolveMachine(context, node, clusterIds);
  if (machines == null) return null;
  assertMaxLength('machines', machines, maxMachines);
  const ids: string[] = [];
  for (const machine of new Set(machines)) ids.push(...(await resolveMachine(context, machine, clusterIds)));
  return [...new Set(ids)];
};
