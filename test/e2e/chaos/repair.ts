// Restores the clusters' managers and members between rounds, through the API like everything else.
import { startOperation, waitForOperation } from '../../support/operations.ts';
import type { Arena } from './arena.ts';

const minManagers = 3;

/**
 * Repairs both clusters so that they can be broken again. This is best effort, because the result is checked
 * elsewhere.
 */
export const repairClusters = async ({ system, clusters, appendHistory }: Arena): Promise<void> => {
  const runMutation = async (mutation: string, input: Record<string, unknown>): Promise<void> => {
    try {
      const { id } = await startOperation(system.graphql, mutation, {
        reason: 'mend',
        waitSeconds: 60,
        ...input,
      });
      const { state, failure } = await waitForOperation(system.graphql, id);
      appendHistory('mend', { mutation, input, state, failure });
    } catch (error) {
      appendHistory('mend', { mutation, input, error: String(error) });
    }
  };
  const { nodes, hosts } = await system.graphql(
    '{ nodes(first: 1000) { edges { node { id role availability cluster { id } status { state } } } } hosts(first: 1000) { edges { node { id swarm { localState } } } } }',
  );
  const allNodes: Record<string, any>[] = nodes.edges.map(({ node }: Record<string, any>) => node);
  for (const cluster of clusters) {
    const clusterNodes = allNodes.filter((node) => node.cluster.id === cluster);
    const down = clusterNodes.filter(({ status }) => status.state === 'DOWN');
    const managersDown = down.filter(({ role }) => role === 'MANAGER').map(({ id }) => id);
    if (managersDown.length > 0)
      await runMutation('demoteNodes', { cluster, nodes: managersDown, override: ['NO_FAULT_TOLERANCE'] });
    if (down.length > 0) await runMutation('removeNodes', { cluster, nodes: down.map(({ id }) => id) });
    const unavailable = clusterNodes.filter(
      ({ availability, status }) => availability !== 'ACTIVE' && status.state === 'READY',
    );
    if (unavailable.length > 0)
      await runMutation('setNodeAvailability', {
        cluster,
        nodes: unavailable.map(({ id }) => id),
        availability: 'ACTIVE',
      });
  }
  const free: string[] = hosts.edges
    .map(({ node }: Record<string, any>) => node)
    .filter(({ swarm }: Record<string, any>) => swarm?.localState === 'INACTIVE')
    .map(({ id }: { id: string }) => id);
  const sizes = clusters.map((cluster) => ({
    cluster,
    ready: allNodes.filter((node) => node.cluster.id === cluster && node.status.state === 'READY'),
  }));
  for (const host of free) {
    const [smallest] = [...sizes].sort((a, b) => a.ready.length - b.ready.length);
    if (!smallest) return;
    smallest.ready.push({ role: 'MANAGER' });
    await runMutation('joinHosts', { cluster: smallest.cluster, hosts: [{ host }], role: 'MANAGER' });
  }
  for (const { cluster, ready } of sizes) {
    const missing = minManagers - ready.filter(({ role }) => role === 'MANAGER').length;
    const workers = ready.filter(({ role, id }) => role === 'WORKER' && id).slice(0, Math.max(0, missing));
    if (workers.length > 0)
      await runMutation('promoteNodes', { cluster, nodes: workers.map(({ id }) => id) });
  }
};
