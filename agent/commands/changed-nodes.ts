// Which nodes changed since an earlier list, so that a list of a thousand is not sent again and again.

import { randomUUID } from 'node:crypto';
import type { ResultOf } from '../../protocol/results.ts';
import type { Json } from '../../shared/json.ts';

type ChangedNodes = Required<Pick<ResultOf<'ReadCluster'>, 'state' | 'since' | 'nodes' | 'gone'>>;

/** @returns compares a list with the one that the server knows. Lists of an earlier process are not known. */
export function createChangedNodes(): (
  nodes: (Json & { readonly ID: string })[],
  known: string | null,
) => ChangedNodes {
  const life = randomUUID();
  let lists = 0;
  /** By id: the node as text, null when it is gone, and the list that showed this first. */
  const last = new Map<string, { readonly text: string | null; readonly list: number }>();
  return (nodes, known) => {
    lists += 1;
    const note = (id: string, text: string | null): void => {
      if (last.get(id)?.text !== text) last.set(id, { text, list: lists });
    };
    const present = new Set(nodes.map(({ ID }) => ID));
    for (const node of nodes) note(node.ID, JSON.stringify(node));
    for (const id of last.keys()) if (!present.has(id)) note(id, null);
    const state = `${life}:${lists}`;
    if (known === null || !known.startsWith(`${life}:`)) return { state, since: null, nodes, gone: [] };
    const before = Number(known.slice(life.length + 1));
    const isNew = (id: string): boolean => (last.get(id)?.list ?? 0) > before;
    return {
      state,
      since: known,
      nodes: nodes.filter(({ ID }) => isNew(ID)),
      gone: [...last.keys()].filter((id) => !present.has(id) && isNew(id)),
    };
  };
}
