// Computes which nodes changed since an earlier list, so that a list of a thousand nodes is not sent
// repeatedly.

import { randomUUID } from 'node:crypto';
import type { ResultOf } from '../../protocol/results.ts';
import type { Json } from '../../shared/json.ts';

type ChangedNodes = Required<Pick<ResultOf<'ReadCluster'>, 'state' | 'since' | 'nodes' | 'gone'>>;

/**
 * @returns a function that compares a list with the one that the server has. If that came from an earlier
 * process, it returns all nodes.
 */
export function createNodeDiffer(): (
  nodes: (Json & { readonly ID: string })[],
  knownState: string | null,
) => ChangedNodes {
  const processId = randomUUID();
  let listCount = 0;
  /**
   * For each node: its JSON, or null if it is gone, and the number of the list in which that first appeared.
   */
  const lastByNodeId = new Map<string, { readonly text: string | null; readonly list: number }>();
  return (nodes, knownState) => {
    listCount += 1;
    const recordNode = (id: string, text: string | null): void => {
      if (lastByNodeId.get(id)?.text !== text) lastByNodeId.set(id, { text, list: listCount });
    };
    const currentIds = new Set(nodes.map(({ ID }) => ID));
    for (const node of nodes) recordNode(node.ID, JSON.stringify(node));
    for (const id of lastByNodeId.keys()) if (!currentIds.has(id)) recordNode(id, null);
    const state = `${processId}:${listCount}`;
    if (knownState === null || !knownState.startsWith(`${processId}:`))
      return { state, since: null, nodes, gone: [] };
    const knownList = Number(knownState.slice(processId.length + 1));
    const hasChanged = (id: string): boolean => (lastByNodeId.get(id)?.list ?? 0) > knownList;
    return {
      state,
      since: knownState,
      nodes: nodes.filter(({ ID }) => hasChanged(ID)),
      gone: [...lastByNodeId.keys()].filter((id) => !currentIds.has(id) && hasChanged(id)),
    };
  };
}
