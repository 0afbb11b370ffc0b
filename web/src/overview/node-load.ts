// Finds the resource of which a node uses the largest share.
import type { OverviewNodesQuery } from '../../generated/documents.ts';
import { hasCurrentUsage } from '../nodes/state.ts';

type Node = Pick<OverviewNodesQuery['nodes']['edges'][number]['node'], 'hostname' | 'health' | 'usage'>;
export type Load = { hostname: string; resource: string; percent: number };

export const getCurrentUsage = (node: Node): Node['usage'] => (hasCurrentUsage(node) ? node.usage : null);

const listLoads = (node: Node): Load[] => {
  const usage = getCurrentUsage(node);
  const amounts = [
    ['CPU', usage?.cpuPercent, 100],
    ['Memory', usage?.memoryUsedBytes, usage?.memoryTotalBytes],
    ['Disk', usage?.diskUsedBytes, usage?.diskTotalBytes],
  ] as const;
  return amounts.flatMap(([resource, used, total]) =>
    used && total ? { hostname: node.hostname, resource, percent: Math.round((used / total) * 100) } : [],
  );
};

export const findHighestLoad = (nodes: readonly Node[]): Load | undefined =>
  nodes.flatMap(listLoads).sort((a, b) => b.percent - a.percent)[0];
