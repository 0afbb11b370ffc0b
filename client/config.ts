// Configuration for other GraphQL tools: the caches of Apollo Client and Relay, and GraphQL Code Generator.
//
// By default, both caches merge all objects that have the same `id`. That is wrong for types whose `id` is that of
// another object, and for the past states of a node in `Node.events`.
import { entityTypes, possibleTypes } from './generated/cache-types.ts';

/** The `scalars` option of GraphQL Code Generator, and `customScalarTypes` of the Relay compiler. */
export const scalars = { DateTime: 'string', JSON: 'unknown', NodeRef: 'string' } as const;

/** These have no id and always describe the same node, so results that select different fields can be merged. */
const nodePartTypes = ['NodeStatus', 'ManagerStatus', 'Platform', 'Resources', 'TLSInfo'];

type ResponseObject = Readonly<Record<string, unknown>>;

const getCacheId = (typename: unknown, id: unknown): string | undefined =>
  typeof typename === 'string' && typeof id === 'string' && entityTypes.includes(typename)
    ? `${typename}:${id}`
    : undefined;

/**
 * Returns the options for `new InMemoryCache()`. Apollo identifies an object without knowing its parent, but calls
 * `keyArgs` of each field on the way down to it. Those calls mark the selections that are past states.
 */
export const createApolloCacheConfig = () => {
  const pastSelections = new WeakSet<object>();
  let isPast = false;
  const enterField = (isHistory: boolean) => (args: ResponseObject | null) => {
    isPast = isHistory;
    return Object.keys(args ?? {}).sort();
  };
  const enterEventNode = (_: unknown, { field }: { field: { selectionSet?: object | undefined } | null }) => {
    if (field?.selectionSet) pastSelections[isPast ? 'add' : 'delete'](field.selectionSet);
    return false as const;
  };
  return {
    possibleTypes,
    dataIdFromObject: (object: ResponseObject, { selectionSet }: { selectionSet?: object | undefined }) =>
      selectionSet && pastSelections.has(selectionSet) ? undefined : getCacheId(object.__typename, object.id),
    typePolicies: {
      ...Object.fromEntries(nodePartTypes.map((name) => [name, { merge: true }])),
      Subscription: { fields: { nodeChanged: { keyArgs: enterField(false) } } },
      Node: { fields: { events: { keyArgs: enterField(true) } } },
      NodeEvent: { fields: { node: { keyArgs: enterEventNode } } },
    },
  };
};

const isObject = (value: unknown): value is ResponseObject => typeof value === 'object' && value !== null;

/**
 * Returns options for `new Environment()`. Relay identifies a parent before its children, so the events of a node, and
 * then the nodes in them, are marked as past states.
 */
export const createRelayConfig = () => {
  const nestedInNode = new WeakSet<object>();
  return {
    getDataID: (object: ResponseObject, typename: string): string | undefined => {
      const isPastNode = typename === 'Node' && nestedInNode.has(object);
      if (typename === 'Node' || (typename === 'NodeEvent' && nestedInNode.has(object)))
        for (const child of Object.values(object).flat()) if (isObject(child)) nestedInNode.add(child);
      return isPastNode ? undefined : getCacheId(typename, object.id);
    },
  };
};
