// Compares compiled random documents of fast-path fields with graphql's own execution of the same schema.

import * as fc from 'fast-check';
import {
  executeSync,
  type GraphQLOutputType,
  getNamedType,
  getOperationAST,
  isLeafType,
  isObjectType,
  parse,
  validate,
} from 'graphql';
import { describe, expect, it } from 'vitest';
import { ownerGrants } from '../../../server/access/grants.ts';
import { createCompileQuery } from '../../../server/api/compiled/compile-query.ts';
import { schema } from '../../../server/api/schema.ts';
import type { Context } from '../../../server/graphql/context.ts';
import { getFieldDependency } from '../../../server/graphql/projection.ts';
import type { Cluster } from '../../../server/swarm/clusters/cluster.ts';
import { createSortedNodes } from '../../../server/swarm/nodes/list.ts';

const text = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 8 }),
  fc.constantFrom('"', '\\', '\u2028', '\ud800', '\u0000', '😀', ''),
);
const anyNode = fc.record({
  hostname: fc.constantFrom('a', 'b', 'ä', '"'),
  role: fc.constantFrom('MANAGER', 'WORKER'),
  observedRole: fc.constantFrom('MANAGER', 'WORKER'),
  managerStatus: fc.option(
    fc.record({ leader: fc.boolean(), reachability: fc.constantFrom('REACHABLE', 'UNKNOWN'), address: text }),
  ),
  availability: fc.constantFrom('ACTIVE', 'PAUSE', 'DRAIN'),
  status: fc.record({ state: fc.constantFrom('READY', 'DOWN'), message: text, address: text }),
  labels: fc.dictionary(text, text, { maxKeys: 3 }),
  engineLabels: fc.dictionary(text, text, { maxKeys: 1 }),
  platform: fc.record({ os: text, architecture: text }),
  resources: fc.record({
    cpus: fc.constantFrom(0, -0, 0.5, 1e21, 1e-7),
    memoryBytes: fc.constantFrom(0, 2 ** 40),
  }),
  engineVersion: text,
  plugins: fc.array(fc.record({ type: text, name: text }), { maxLength: 2 }),
  tlsInfo: fc.option(fc.record({ trustRoot: text, certIssuerSubject: text, certIssuerPublicKey: text })),
  joinedAt: fc.constantFrom('2026-01-02T03:04:05.678901234Z', '2026-01-02T03:04:05Z'),
  updatedAt: fc.constantFrom('2026-01-02T03:04:05.000000001Z'),
  downSince: fc.constantFrom(null, '2026-01-02T03:04:05Z'),
  // The value exceeds 32 bits, so graphql must report the serialization error.
  version: fc.constantFrom(1, 7, 2 ** 31),
});

const usage = fc.record({
  at: fc.constant(new Date(5)),
  tasks: fc.constantFrom(1, 3),
  cpuPercent: fc.constantFrom(null, 0.1, 250),
  memoryUsedBytes: fc.constantFrom(null, 2 ** 40),
  memoryLimitBytes: fc.constant(null),
});
const task = fc.record({
  serviceId: fc.constant('s0'),
  nodeId: fc.constantFrom(null, 'n0'),
  slot: fc.constantFrom(null, 1),
  image: fc.option(text),
  state: fc.constantFrom('RUNNING', 'FAILED'),
  desiredState: fc.constant('RUNNING'),
  message: fc.option(text),
  error: fc.option(text),
  exitCode: fc.constantFrom(null, 137),
  outOfMemory: fc.boolean(),
  ports: fc.constantFrom([], [{ target: 80, published: 32_768, protocol: 'tcp', mode: 'host' }]),
  createdAt: fc.constantFrom('2026-01-02T03:04:05.678901234Z', '2026-01-02T03:04:05Z'),
  updatedAt: fc.constant('2026-01-02T03:04:05Z'),
});
const service = fc.record({
  name: fc.constantFrom('web', 'ä', '"'),
  labels: fc.array(fc.record({ key: fc.constantFrom('a', 'com.docker.stack.namespace'), value: text }), {
    maxLength: 2,
  }),
  mode: fc.constantFrom('REPLICATED', 'GLOBAL_JOB'),
  replicas: fc.constantFrom(null, 0, 3),
  image: fc.option(text),
  ports: fc.array(
    fc.record({
      target: fc.constant(80),
      published: fc.constantFrom(null, 8_080),
      protocol: fc.constantFrom('tcp', 'udp'),
      mode: fc.constantFrom('ingress', 'host'),
    }),
    { maxLength: 2 },
  ),
  desiredTasks: fc.constantFrom(null, 3),
  runningTasks: fc.constantFrom(null, 0, 3),
  completedTasks: fc.constantFrom(null, 2),
  maxReplicasPerNode: fc.constantFrom(null, 1),
  openPorts: fc.constant(null),
  updateStatus: fc.option(
    fc.record({
      state: fc.constantFrom('updating', 'rollback_paused'),
      startedAt: fc.constantFrom(null, new Date(3)),
      completedAt: fc.constant(null),
      message: text,
    }),
  ),
  canRollBack: fc.boolean(),
  version: fc.constantFrom(1, 2 ** 31),
  createdAt: fc.constant(new Date(1)),
  updatedAt: fc.constantFrom(new Date(2), '2026-01-02T03:04:05Z'),
  tasks: fc.array(task, { maxLength: 3 }),
  usage: fc.option(usage),
});

/** What is in memory, made by hand. */
const contextOf = (nodes: readonly object[], services: readonly object[]): Context => {
  const known = services.map((each, at) => ({ ...each, id: `s${at}`, clusterId: 'one' }) as any);
  const clusters = ['one', 'two'].map((id, index) => ({
    id,
    name: `c${index}`,
    adoptedAt: index ? null : new Date(0),
    createdAt: new Date(1),
    dissolvedAt: null,
    swarm: index ? { spec: { Raft: { SnapshotInterval: 7 }, Name: '"' }, caDigest: 'd' } : null,
    split: null,
    readError: index ? null : { code: 'CLUSTER_UNREACHABLE' },
    formerManagers: [],
    lockedManagers: [],
    storedUnlockKey: null,
    nodes: new Map(
      nodes.flatMap((node, at) => (at % 2 === index ? [[`n${at}`, { ...node, id: `n${at}` }]] : [])),
    ),
  })) as unknown as Cluster[];
  return {
    clusters: {
      list: () => clusters,
      find: (id: string) => clusters.find((each) => each.id === id) ?? null,
    },
    principals: {
      authorize: () => true,
      getStackScope: () => null,
      getGrants: () => ownerGrants,
      getClusterScope: () => null,
    },
    services: { isCurrent: (id: string) => id === 'one' },
    state: {
      services: (id: string) => (id === 'one' ? known : []),
      readAt: () => ({ services: new Date(4), tasks: new Date(4) }),
      knowsTasks: () => true,
      countRunningTasks: () => null,
      tasks: (_: string, id: string) =>
        known
          .find((each) => each.id === id)
          .tasks.map((each: object, at: number) => ({ ...each, id: `t${at}` })),
    },
    usage: {
      getServiceUsage: (_: string, id: string) => known.find((each) => each.id === id).usage,
      markWatched: () => undefined,
    },
    requester: { actor: { kind: 'API_KEY', id: 'k', name: 'k' } },
    scopeOf: () => null,
    events: { head: () => 'head' },
    sortedNodes: createSortedNodes(),
  } as unknown as Context;
};

const argsOf: Readonly<Record<string, readonly string[]>> = {
  'Query.nodes': [
    '',
    '(first: $first)',
    '(first: 2, orderBy: { field: ROLE, direction: DESC })',
    '(first: 0)',
    '(first: -1)',
  ],
  'Cluster.nodes': ['', '(first: 1)', '(filter: { role: MANAGER })'],
  'Query.cluster': ['(id: "one")', '(id: "none")'],
  'Query.services': [
    '(cluster: "one")',
    '(cluster: "one", first: $first, filter: { name: "W", mode: [REPLICATED] })',
    '(cluster: "two", allowStale: true)',
    '(cluster: "none")',
    '(cluster: "one", first: 0)',
  ],
};
const directives = ['', '', '', ' @include(if: $yes)', ' @skip(if: $yes)', ' @include(if: true)'];

/** A selection of held fields; in parts it is selected twice, by an alias, in a fragment, or by a variable. */
const selection = (type: GraphQLOutputType, depth: number): fc.Arbitrary<string> => {
  const named = getNamedType(type);
  if (isLeafType(named)) return fc.constant('');
  if (!isObjectType(named)) throw new Error(`${named.name} is held`);
  const fields = Object.values(named.getFields()).filter(
    (field) =>
      getFieldDependency(named, field) !== null &&
      `${named.name}.${field.name}` !== 'Query.node' &&
      (depth > 0 || isLeafType(getNamedType(field.type))),
  );
  const one = fc.constantFrom(...fields).chain((field) => {
    const choices = argsOf[`${named.name}.${field.name}`] ?? [''];
    return fc
      .tuple(
        fc.nat(choices.length - 1),
        fc.constantFrom(...directives),
        selection(field.type, depth - 1),
        fc.boolean(),
      )
      .map(([choice, directive, inner, renamed]) => {
        // Fields with other arguments do not merge: they have other names.
        const alias = choice > 0 || renamed ? `${field.name}${choice}: ` : '';
        return `${alias}${field.name}${choices[choice]}${directive}${inner}`;
      });
  });
  const some = fc.array(one, { minLength: 1, maxLength: 4 }).map((list) => list.join(' '));
  return fc
    .tuple(some, fc.option(some), fc.constantFrom(...directives), fc.constantFrom('', ' __typename'))
    .map(([own, more, directive, typename]) =>
      [` { ${own}${typename}`, more && `... on ${named.name}${directive} { ${more} }`, '}'].join(' '),
    );
};
const query = schema.getQueryType();
if (!query) throw new Error('no query type');

describe('a compiled query', () => {
  it('returns the same result as graphql, or falls back to it', async () => {
    const planOf = createCompileQuery(schema);
    const counts = { same: 0, left: 0 };
    await fc.assert(
      fc.property(
        fc.array(anyNode, { maxLength: 5 }),
        fc.array(service, { maxLength: 3 }),
        selection(query, 4),
        fc.boolean(),
        fc.integer({ min: 1, max: 3 }),
        (nodes, services, body, yes, first) => {
          const document = parse(`query($yes: Boolean = true, $first: Int) ${body}`);
          // Unused variables and fields that do not merge.
          if (validate(schema, document).some(({ message }) => !message.includes('is never used'))) return;
          const operation = getOperationAST(document);
          if (!operation) throw new Error('no operation');
          const contextValue = contextOf(nodes, services);
          const variables = { yes, first };
          const plan = planOf(document, operation, variables);
          if (!plan) throw new Error('it is not held');
          const { data, errors } = executeSync({ schema, document, contextValue, variableValues: variables });
          // Twice: the second time some of it is kept.
          for (let turn = 0; turn < 2; turn += 1) {
            const written = plan.write(contextValue);
            if (errors) expect(written).toBeNull();
            else expect(written).toBe(JSON.stringify(data));
          }
          counts[errors ? 'left' : 'same'] += 1;
        },
      ),
      { numRuns: 200 },
    );
    expect(counts.same).toBeGreaterThan(50);
    expect(counts.left).toBeGreaterThan(1);
  });

  it('falls back to graphql for data that must be read first, and starts no read', () => {
    const document = parse('{ services(cluster: "two") { totalCount } }');
    const operation = getOperationAST(document);
    const plan = operation && createCompileQuery(schema)(document, operation, {});
    const context = contextOf([], []) as any;
    let read = 0;
    context.services.all = async () => {
      read += 1;
    };
    expect(plan?.write(context)).toBeNull();
    expect(read).toBe(0);
  });
});
