// Between rounds, after all faults have healed, the system must settle in time and is then checked.
import { setTimeout as delay } from 'node:timers/promises';
import type { Effect } from '../../../lab/simulated/effect.ts';
import { until } from '../../support/until.ts';
import type { Arena } from './arena.ts';
import { checkLogs, checkResourceUsage, type ResourceUsage } from './check-processes.ts';
import { checkAudit, checkOutcomes, checkResponses } from './check-records.ts';
import { checkSecrets } from './check-secrets.ts';
import { checkEffects, checkSuccess } from './check-truth.ts';
import type { Clients } from './clients.ts';
import { readStoredState, type StoredState } from './database.ts';
import type { Subscribers } from './subscribers.ts';

/** Both timeouts count from the moment of healing (research: I4, I8). */
const operationsTimeoutMs = 120_000;
const connectTimeoutMs = 45_000;

const getErrorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/**
 * Waits until agents are connected, clusters are read and operations have ended.
 * @returns what did not settle.
 */
export const waitUntilSettled = async ({ system, clusters }: Arena): Promise<string[]> => {
  const faults: string[] = [];
  const healedAt = performance.now();
  const isConnected = async (): Promise<boolean> => {
    const { hosts, clusters: observedClusters } = await system.graphql(
      '{ hosts(first: 1000) { edges { node { name status } } } clusters { id state watcher { stale } } }',
    );
    return (
      hosts.edges.every(({ node }: Record<string, any>) => node.status === 'CONNECTED') &&
      observedClusters
        .filter(({ id }: { id: string }) => clusters.includes(id))
        .every(({ watcher }: Record<string, any>) => !watcher.stale)
    );
  };
  await until(isConnected, 'agents are connected and clusters are read', connectTimeoutMs).catch(
    (error: unknown) => faults.push(getErrorMessage(error)),
  );
  const listOpenOperations = async (): Promise<string[]> =>
    (
      await system.graphql(
        '{ operations(filter: { open: true }, first: 100) { edges { node { id action state } } } }',
      )
    ).operations.edges.map(({ node }: Record<string, any>) => `${node.action} ${node.id} ${node.state}`);
  await until(
    async () => (await listOpenOperations()).length === 0,
    'all operations have ended',
    Math.max(1_000, operationsTimeoutMs - (performance.now() - healedAt)),
  ).catch(async () =>
    faults.push(
      `not ended ${operationsTimeoutMs / 1_000} s after healing: ${(await listOpenOperations().catch(() => [])).join(', ')}`,
    ),
  );
  return faults;
};

/** Runs all checks on a settled system. The search for secrets runs only after the last round. */
export const checkAll = async ({
  arena,
  clients,
  subscribers,
  baseline,
  isLast,
}: {
  arena: Arena;
  clients: Clients;
  subscribers: Subscribers;
  baseline: ResourceUsage;
  isLast: boolean;
}): Promise<{ faults: string[]; stored: StoredState }> => {
  // This leaves time for the last results of the watchers and the subscribers.
  await delay(500);
  const subscriberFaults = await subscribers.check(() => readStoredState(arena));
  const stored = readStoredState(arena);
  const effects: readonly Effect[] = arena.system.machines.world?.effects() ?? [];
  const truthFaults =
    arena.system.machines.world === null
      ? []
      : [...checkEffects(arena, effects, stored), ...checkSuccess(arena, effects, stored)];
  return {
    stored,
    faults: [
      ...stored.faults.map((fault) => `the database: ${fault}`),
      ...(await checkAudit(arena.system.graphql, stored)),
      ...checkResponses(clients.calls, stored),
      ...checkOutcomes(stored),
      ...truthFaults,
      ...subscriberFaults,
      ...checkLogs(arena),
      ...(await checkResourceUsage(arena, baseline)),
      ...(isLast ? checkSecrets(arena) : []),
    ],
  };
};
