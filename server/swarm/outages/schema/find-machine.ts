// Finds the nodes that a machine is or was, for the filters of outages.
import { redactText } from '../../../../shared/redact.ts';
import type { Context } from '../../../graphql/context.ts';
import { isHostInScope } from '../../../hosts/actions.ts';
import { Failure } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';

const toScope = (clusterIds: string[] | null) => (clusterIds ? { clusterId: { in: clusterIds } } : {});

/**
 * Whether one of the ids is that of a host or node, also of one that is gone.
 * @param clusterIds null for all clusters.
 */
const isKnownMachine = async (
  { db, hosts }: Context,
  ids: string[],
  clusterIds: string[] | null,
): Promise<boolean> => {
  const scope = toScope(clusterIds);
  const isHost = (id: string): boolean => {
    const host = hosts.find(id);
    return host !== null && isHostInScope(host, clusterIds);
  };
  const nodeId = { in: ids };
  const where = { ...scope, OR: [{ nodeId }, { hostId: { in: ids } }] };
  return (
    ids.some(isHost) ||
    (await db.read.node.findFirst({ where: { ...scope, id: nodeId }, select: { id: true } })) !== null ||
    (await db.read.hostMembership.findFirst({ where })) !== null ||
    (await db.read.outage.findFirst({ where })) !== null ||
    (clusterIds === null && (await db.read.formerHost.findFirst({ where: { id: { in: ids } } })) !== null) ||
    (await db.read.event.findFirst({ where: { ...scope, topic: 'NODE', subjectId: nodeId } })) !== null
  );
};

/**
 * Returns the ids of all hosts and nodes of the machine.
 * @throws Failure NOT_FOUND, also if the machine was never in these clusters; AMBIGUOUS_REFERENCE.
 */
export const listMachineIds = async (
  context: Context,
  machine: string,
  clusterIds: string[] | null,
): Promise<string[]> => {
  const { target = [] } = await context
    .resolveAuditFilter({ machine }, clusterIds)
    .catch((error: unknown) => {
      if (error instanceof Failure && error.code === 'NOT_FOUND') return { target: [] };
      throw error;
    });
  // The audit log lacks the name of a node that nobody changed, and outages can outlive its records.
  const named = await context.db.read.outage.groupBy({
    by: ['nodeId'],
    where: { ...toScope(clusterIds), machineName: machine.replaceAll('\0', '\uFFFD') },
  });
  const ids = [...new Set([target, named.map(({ nodeId }) => nodeId)].flat())];
  if (await isKnownMachine(context, ids, clusterIds)) return ids;
  throw new Failure('NOT_FOUND', `no host or node ${redactText(machine.slice(0, 255))}`, remedies.listNodes);
};
