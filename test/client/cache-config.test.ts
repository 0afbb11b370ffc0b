// The configurations of Apollo Client, Graphcache and Relay, against the schema with values that each test sets.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSchema, execute, getNamedType, isObjectType, parse } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { entityTypes, pastStates } from '../../client/generated/cache-types.ts';
import { until } from '../support/until.ts';
import {
  type CacheAdapter,
  compileRelayAdapter,
  createApolloAdapter,
  createGraphcacheAdapter,
  type Execute,
} from './cache-adapters.ts';

const schema = buildSchema(readFileSync(new URL('../../schema.graphql', import.meta.url), 'utf8'));

const texts: string[] = [];
/** Registers a document for the Relay compiler. */
const define = (text: string): string => {
  texts.push(text);
  return text;
};
const selectNode = (selection: string): string => define(`query { node(ref: "a") { id ${selection} } }`);

const eventCases = [
  ['node', 'currentNode', 'node(ref: "a")', 'hostname'],
  ['operation', 'currentOperation', 'operation(id: "a")', 'summary'],
  ['service', 'currentService', 'service(cluster: "c", id: "a")', 'name'],
  ['problem', 'currentProblem', 'problems', 'summary'],
].map(([past = '', current = '', root = '', field = '']) => ({
  past,
  current,
  field,
  view: define(`query { shown: ${root} { id ${field} } }`),
  pastOnly: define(`subscription { event: ${past}Changed { renamed: ${past} { id ${field} } } }`),
  both: define(
    `subscription { event: ${past}Changed { ${current} { id ${field} } ${past} { id ${field} } } }`,
  ),
}));

const createChange = (at: string, name: string, reason: string) => ({
  at,
  reason,
  actor: { id: name, name, kind: 'API_KEY' },
});
/** The first selection includes a field that tells the two values apart. */
const embeddedCases = [
  {
    field: 'health',
    selections: ['state', 'state summary', 'cause'],
    values: [
      { state: 'HEALTHY', summary: 'works', cause: null },
      { state: 'DOWN', summary: 'is down', cause: 'AGENT_SILENT' },
    ],
  },
  {
    field: 'lastAvailabilityChange',
    selections: ['at actor { kind }', 'at reason', 'actor { name }'],
    values: [createChange('1', 'alice', 'bad RAM'), createChange('2', 'bob', 'patching')],
  },
  {
    field: 'availabilityRequests',
    selections: ['actor { name }', 'actor { name } reason', 'actor { kind }'],
    values: [[createChange('1', 'alice', 'bad RAM')], [createChange('2', 'bob', 'patching')]],
  },
].map(({ field, selections, values }) => ({
  field,
  values,
  views: selections.map((selection) => selectNode(`${field} { ${selection} }`)),
  event: define(`subscription { nodeChanged { currentNode { id ${field} { ${selections[0]} } } } }`),
}));

const hostname = selectNode('hostname');
const history = selectNode('events { node { id hostname } }');
const aliases = selectNode('all: events(first: 2) { at } events(first: 1) { at }');
const operationView = define('query { operation(id: "a") { id summary isReplay } }');
const drain = define('mutation { drainNodes(input: { nodes: ["a"] }) { id isReplay } }');
const [causedEvent = '', ownEvent = ''] = ['nodeChanged', 'operationChanged'].map((field) =>
  define(`subscription { ${field} { ... on Event { operation { id summary } } } }`),
);

const factories: Record<string, (execute: Execute) => CacheAdapter> = {
  Apollo: createApolloAdapter,
  Graphcache: createGraphcacheAdapter,
};
const folder = mkdtempSync(join(tmpdir(), 'skep-relay-'));
beforeAll(async () => {
  factories.Relay = await compileRelayAdapter(folder, texts);
});
afterAll(() => rmSync(folder, { recursive: true }));

/** `root` holds the values of the root fields, which a test may change. */
const start = (name: string, root: Record<string, unknown>) => {
  const run = async (text: string) => {
    const result = await execute({ schema, document: parse(text), rootValue: root });
    expect(result.errors).toBeUndefined();
    return JSON.parse(JSON.stringify(result));
  };
  const requests: string[] = [];
  const cache = factories[name]?.((text) => {
    requests.push(text);
    return run(text);
  }) as CacheAdapter;
  const watch = async (text: string) => {
    const read = await cache.watch(text);
    const expectToShow = (data: unknown) => until(() => expect(read()).toEqual(data) ?? true, text);
    return { expectToShow, expectCurrent: async () => expectToShow((await run(text)).data) };
  };
  return { send: cache.send, watch, requests };
};

describe.each(['Apollo', 'Graphcache', 'Relay'])('%s', (name) => {
  it.each(eventCases)(
    'takes $current from an event, but not $past',
    async ({ past, current, field, ...documents }) => {
      const [old, loaded, newest] = ['old', 'loaded', 'newest'].map((value) => ({ id: 'a', [field]: value }));
      const root = {
        [past]: loaded,
        problems: [loaded],
        [`${past}Changed`]: { [past]: old, [current]: newest },
      };
      const { send, watch, requests } = start(name, root);
      const view = await watch(documents.view);
      const toData = (value: unknown) => ({ shown: past === 'problem' ? [value] : value });
      expect(await send(documents.pastOnly)).toEqual({ event: { renamed: old } });
      await view.expectToShow(toData(loaded));
      expect(await send(documents.both)).toEqual({ event: { [past]: old, [current]: newest } });
      await view.expectToShow(toData(newest));
      expect(requests).toHaveLength(3);
    },
  );

  it('keeps the past states in a node’s events apart', async () => {
    const events = ['second', 'first'].map((hostname) => ({ node: { id: 'a', hostname } }));
    const { watch } = start(name, { node: { id: 'a', hostname: 'third', events } });
    for (const view of [await watch(hostname), await watch(history)]) await view.expectCurrent();
  });

  it('takes the operation that caused an event, which is not a past state', async () => {
    const [loaded, old, newest] = ['loaded', 'old', 'newest'].map((summary) => ({
      id: 'a',
      summary,
      isReplay: false,
    }));
    const root = {
      operation: loaded,
      nodeChanged: { operation: newest },
      operationChanged: { operation: old },
    };
    const { send, watch } = start(name, root);
    const view = await watch(operationView);
    await send(causedEvent);
    await send(ownEvent);
    await view.expectToShow({ operation: newest });
  });

  it('shows isReplay only in the response to the mutation', async () => {
    const operation = { id: 'a', summary: 'drained', isReplay: false };
    const { send, watch, requests } = start(name, {
      operation,
      drainNodes: { ...operation, isReplay: true },
    });
    const view = await watch(operationView);
    expect(await send(drain)).toEqual({ drainNodes: { id: 'a', isReplay: true } });
    await view.expectCurrent();
    expect(requests).toHaveLength(2);
  });

  it('keeps a field apart from its alias', async () => {
    const events = ({ first }: { first: number }) => [{ at: '2' }, { at: '1' }].slice(0, first);
    await (await start(name, { node: { id: 'a', events } }).watch(aliases)).expectCurrent();
  });

  it.each(embeddedCases)(
    'keeps different selections of $field without refetching',
    async ({ field, values, views, event }) => {
      const node = { id: 'a', [field]: values[0] };
      const { send, watch, requests } = start(name, { node, nodeChanged: { currentNode: node } });
      const watched = [];
      for (const view of views) watched.push(await watch(view));
      await send(event);
      for (const view of watched) await view.expectCurrent();
      expect(requests).toHaveLength(views.length + 1);
    },
  );
});

// Relay never refetches by itself, so its subscriptions must select all that the views show.
describe.each(['Apollo', 'Graphcache'])('%s', (name) => {
  it.each(embeddedCases)(
    'refetches the other fields each time that $field is replaced',
    async ({ field, values, views, event }) => {
      const node: Record<string, unknown> = { id: 'a', [field]: values[0] };
      const { send, watch } = start(name, { node, nodeChanged: { currentNode: node } });
      const watched = [];
      for (const view of views) watched.push(await watch(view));
      for (const index of [1, 0, 1, 0]) {
        node[field] = values[index];
        await send(event);
        for (const view of watched) await view.expectCurrent();
      }
    },
  );

  it.each(embeddedCases)(
    'keeps updating all views when a query brings another $field',
    async ({ field, values, views, event }) => {
      const node: Record<string, unknown> = { id: 'a', [field]: values[0] };
      const { send, watch, requests } = start(name, { node, nodeChanged: { currentNode: node } });
      const watched = [];
      for (const view of views) watched.push(await watch(view));
      for (const index of [1, 0, 1, 0]) {
        node[field] = values[index];
        await send(views[0] ?? '');
        if (name === 'Graphcache') {
          // It would not refetch a view that is incomplete, so the old fields stay until the event.
          const count = requests.length;
          for (const view of views) await watch(view);
          expect(requests).toHaveLength(count);
          await send(event);
        }
        for (const view of watched) await view.expectCurrent();
      }
    },
  );
});

describe('the events of the schema', () => {
  it('have a case above for each past state', () => {
    const currentFields = Object.values(pastStates).flatMap((past) => past?.currentField ?? []);
    expect(eventCases.map(({ current }) => current).sort()).toEqual(currentFields.sort());
  });

  it('describe an entity as that of their time exactly if the caches treat it as a past state', () => {
    for (const [name, past] of Object.entries(pastStates)) {
      const type = schema.getType(name);
      const described = Object.values(isObjectType(type) ? type.getFields() : {}).filter(
        (field) =>
          entityTypes.includes(getNamedType(field.type).name) &&
          /at that time/i.test(field.description ?? ''),
      );
      expect(
        described.map((field) => field.name),
        name,
      ).toEqual(past ? [past.field] : []);
    }
  });
});
