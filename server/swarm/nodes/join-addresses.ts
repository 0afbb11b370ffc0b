// Tracks the manager through which each host joined its swarm. As long as its process runs, an older engine
// enters the raft group only through that address: https://github.com/moby/moby/pull/47854. Measured: 20.10
// does this, 26.1.5 and 28.5 do not.

import * as z from 'zod';
import { resultSchemas } from '../../../protocol/results.ts';
import { formatNames } from '../../../shared/format-names.ts';
import { hasEngineFault } from '../../hosts/preflight/engine-faults.ts';
import type { Warning } from '../../operations/operation.ts';
import type { Database } from '../../platform/database/database.ts';
import { nodeSubject } from '../../platform/finding.ts';
import { nextStep } from '../../platform/next-step.ts';
import { isReachable } from '../clusters/health/quorum.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

/**
 * Maps a node id to the address (with port) that it joined through. Covers only nodes that joined through
 * Skep.
 */
export type JoinAddresses = ReadonlyMap<string, string>;
export type ReadJoinAddresses = () => Promise<JoinAddresses>;

const argsSchema = z.object({ remoteAddrs: z.array(z.string()).min(1) });

export const createReadJoinAddresses =
  ({ db }: { db: Database }): ReadJoinAddresses =>
  async () => {
    const joins = await db.read.command.findMany({
      where: { kind: 'JoinSwarm', state: 'DONE' },
      select: { argsJson: true, resultJson: true },
    });
    const addresses = new Map<string, string>();
    for (const { argsJson, resultJson } of joins) {
      const args = argsSchema.safeParse(JSON.parse(argsJson));
      const result = resultSchemas.JoinSwarm.safeParse(JSON.parse(resultJson ?? 'null'));
      const joinAddress = args.data?.remoteAddrs[0];
      // The engine uses the first address and discards the others.
      if (joinAddress !== undefined && result.success) addresses.set(result.data.nodeId, joinAddress);
    }
    return addresses;
  };

const keepsJoinAddress = (engineVersion: string): boolean => hasEngineFault(engineVersion, 'JOIN_ADDRESS');

const stripPort = (address: string): string => address.replace(/:\d+$/, '');

/** Whether a reachable manager has this address. */
const hasManagerAt = (address: string, nodes: readonly NodeObservation[]): boolean =>
  nodes.some((node) => isReachable(node) && node.managerStatus?.address === address);

const isNodeAt = (address: string, node: NodeObservation): boolean =>
  node.managerStatus?.address === address || node.status.address === stripPort(address);

/**
 * Orders promotions so that each node comes after the node it joined through, which may be promoted in the
 * same call.
 * @returns in `stranded` the nodes whose join address has no manager and will not have one by then.
 */
export const planPromotionOrder = (
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
  joined: JoinAddresses,
): { order: NodeObservation[]; stranded: { node: NodeObservation; address: string }[] } => {
  const order: NodeObservation[] = [];
  const canJoinRaft = (node: NodeObservation): boolean => {
    const address = joined.get(node.id);
    return (
      address === undefined ||
      !keepsJoinAddress(node.engineVersion) ||
      node.role === 'MANAGER' ||
      hasManagerAt(address, nodes) ||
      order.some((earlier) => isNodeAt(address, earlier))
    );
  };
  let remaining = [...targets];
  for (let next = remaining.find(canJoinRaft); next; next = remaining.find(canJoinRaft)) {
    order.push(next);
    remaining = remaining.filter((node) => node !== next);
  }
  const stranded = remaining.map((node) => ({ node, address: joined.get(node.id) ?? '' }));
  return { order: [...order, ...remaining], stranded };
};

/** Returns the Ready workers that could each enter the raft group now. */
export const listPromotableWorkers = async (
  db: Database,
  nodes: readonly NodeObservation[],
): Promise<NodeObservation[]> => {
  const workers = nodes.filter(({ role, status }) => role === 'WORKER' && status.state === 'READY');
  if (!workers.some(({ engineVersion }) => keepsJoinAddress(engineVersion))) return workers;
  const joined = await createReadJoinAddresses({ db })();
  return workers.filter((worker) => planPromotionOrder(nodes, [worker], joined).stranded.length === 0);
};

const maxNamedNodes = 5;

/**
 * Warns, for each manager that will be demoted, about the nodes that joined through it and have no other way
 * into the raft group.
 */
export const warnAboutJoinAddresses = (
  nodes: readonly NodeObservation[],
  leaving: readonly NodeObservation[],
  joined: JoinAddresses,
): Warning[] =>
  leaving.flatMap((manager) => {
    const ids = new Set(leaving.map(({ id }) => id));
    const others = nodes
      .filter(
        ({ id, engineVersion }) =>
          !ids.has(id) &&
          keepsJoinAddress(engineVersion) &&
          joined.get(id) === manager.managerStatus?.address,
      )
      .map(({ hostname }) => hostname)
      .sort();
    if (manager.managerStatus === null || others.length === 0) return [];
    const names = formatNames(others, maxNamedNodes);
    return [
      {
        code: 'OTHERS_JOINED_BY_IT',
        message: `${names} joined the swarm through ${manager.hostname}; once it is not a manager, you may have to restart their engines before you can promote them`,
        target: manager.id,
        title: `other nodes joined the swarm through ${manager.hostname}`,
        subjects: [nodeSubject(manager, `is the only manager that ${names} can reach when promoted`)],
        nextSteps: [nextStep('Restart their engines before you promote them')],
      },
    ];
  });
