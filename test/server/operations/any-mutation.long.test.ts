// Runs every mutation with random arguments that match the schema. Each ends with a result or an expected
// refusal, never an internal error, and the server stays up.
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import {
  buildSchema,
  type GraphQLInputType,
  isEnumType,
  isInputObjectType,
  isListType,
  isNonNullType,
  isRequiredInputField,
} from 'graphql';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { postGraphQL } from '../../../lab/client.ts';
import { isFailureCode } from '../../../server/platform/failure.ts';
import { buildMutationDocument, createPerform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';

const schema = buildSchema(readFileSync(new URL('../../../schema.graphql', import.meta.url), 'utf8'));
const mutations = Object.values(schema.getMutationType()?.getFields() ?? {});

let system: System;
const thrown: unknown[] = [];
const keep = (error: unknown) => thrown.push(error);
/** Ids and names of what there is, by the fields that take them. */
const there: Record<string, string[]> = {};

beforeAll(async () => {
  process.on('uncaughtException', keep).on('unhandledRejection', keep);
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 100 },
    // No probes: nothing leaves this machine, whatever address is asked for.
    agentEnv: () => ({
      SKEP_AGENT_ALLOW: 'reads,secrets,membership,nodes,recovery,spec,swarm-secrets,networks,services',
    }),
  });
  const cluster = await system.formSwarm();
  const { nodes } = await system.graphql('{ nodes { edges { node { id hostname } } } }');
  const hosts = system.members.map(({ hostId }) => hostId);
  const names = { network: 'net', secret: 'secret', config: 'config', service: 'web' };
  Object.assign(there, {
    ...Object.fromEntries(Object.entries(names).map(([field, name]) => [field, [name]])),
    networks: ['net', 'host'],
    services: ['web'],
    cluster: [cluster],
    clusters: [cluster],
    host: hosts,
    hosts,
    id: [...hosts, cluster],
    nodes: nodes.edges.flatMap(({ node }: any) => [node.id, node.hostname]),
  });
  const perform = createPerform(system.server.url, system.server.adminKey);
  await perform('createNetwork', { cluster, name: names.network });
  await perform('createSecret', { cluster, name: names.secret, value: 'eA==' });
  await perform('createConfig', { cluster, name: names.config, value: 'eA==' });
  await perform('createService', { cluster, name: names.service, image: 'bb:1' });
  const { targets } = await perform('createApiKey', { name: 'key', role: 'VIEWER' });
  const webhook = await perform('createWebhook', {
    name: 'hook',
    url: 'http://127.0.0.1:1/',
    alarms: ['NODE_DOWN'],
  });
  there.id?.push(targets[0].id, webhook.payload.webhook.id);
});
afterAll(async () => {
  await system?.stop();
  process.off('uncaughtException', keep).off('unhandledRejection', keep);
});

const text = fc.oneof(
  fc.constantFrom(
    '',
    ' ',
    '..',
    '/',
    '%',
    '*',
    '__proto__',
    '\0',
    '\ud800',
    '🐝'.repeat(100),
    'x'.repeat(5_000),
  ),
  fc.constantFrom('10.0.0.0/8', '10.0.0.1', '0.0.0.0:2377', 'eth0', '::1', 'node.role==worker', 'eA==', '0'),
  fc.constantFrom(
    'skepFleet: 1\ncluster: test\nnodes: [{ match: { name: "*" }, role: manager }]',
    'skepFleet: 1\ncluster: new\nnodes: [{ host: constructor, role: worker }]',
  ),
  fc.string({ unit: 'grapheme', maxLength: 20 }),
);
const byName: Record<string, fc.Arbitrary<unknown>> = {
  // What goes on after its answer is looked at in the log.
  waitSeconds: fc.constant(0),
  idempotencyKey: fc.constant(undefined),
  override: fc.constant(undefined),
  reason: fc.constantFrom('by chance', '\ud800', 'x'.repeat(500)),
  // Nothing leaves this machine.
  url: fc.constantFrom('http://127.0.0.1:1/x', 'http://[::1]:1', 'ftp://127.0.0.1', 'x', ''),
};

/** Whatever fits a type. */
const fitting = (type: GraphQLInputType, name = '', depth = 0): fc.Arbitrary<unknown> => {
  if (isNonNullType(type)) return fitting(type.ofType, name, depth);
  if (isListType(type)) return fc.array(fitting(type.ofType, name, depth), { maxLength: 3 });
  if (isEnumType(type)) return fc.constantFrom(...type.getValues().map(({ name }) => name));
  if (isInputObjectType(type)) {
    const fields = Object.values(type.getFields());
    return fc.record(
      Object.fromEntries(
        fields
          .filter((field) => depth < 4 || isRequiredInputField(field))
          .map((field) => [field.name, byName[field.name] ?? fitting(field.type, field.name, depth + 1)]),
      ),
      {
        requiredKeys: [
          ...fields
            .filter((field) => isRequiredInputField(field) || field.name === 'waitSeconds')
            .map(({ name }) => name),
        ],
      },
    );
  }
  switch (type.name) {
    case 'Int':
      return fc.oneof(fc.nat(3), fc.constantFrom(-1, 2_377, 65_536, 2 ** 31 - 1, -(2 ** 31)));
    case 'Float':
      return fc.oneof(fc.nat(3), fc.double({ noNaN: true, noDefaultInfinity: true }));
    case 'Boolean':
      return fc.boolean();
    case 'DateTime':
      return fc.constantFrom('2026-01-01T00:00:00Z', '1970-01-01T00:00:00Z', '9999-12-31T23:59:59.999Z');
    default: {
      const known = there[name];
      return known ? fc.oneof({ weight: 9, arbitrary: fc.constantFrom(...known) }, text) : text;
    }
  }
};

it('a mutation ends with a result or an expected refusal, whatever its input', async () => {
  let taken = 0;
  // One of each, all at once.
  const all = fc.tuple(
    ...mutations.map(({ args: [input] }) => (input ? fitting(input.type) : fc.constant({}))),
  );
  await fc.assert(
    fc.asyncProperty(all, async (inputs) => {
      const responses = await Promise.all(
        inputs.map(async (input, at) => {
          const name = mutations[at]?.name ?? '';
          const { server } = system;
          const { body } = await postGraphQL(server.url, server.adminKey, buildMutationDocument(name), {
            input,
          });
          return { name, input, ...body };
        }),
      );
      for (const { name, input, data, errors = [] } of responses) {
        // With `requireSuccess`, an operation that has not succeeded comes as an error with its state.
        if (data?.[name] || errors[0]?.extensions?.state) taken += 1;
        for (const { message, extensions } of errors) {
          const code = extensions?.code;
          expect({
            name,
            input,
            message,
            code,
            isExpected: isFailureCode(String(code)) && code !== 'INTERNAL',
          }).toEqual({ name, input, message, code, isExpected: true });
        }
      }
      expect(thrown).toEqual([]);
    }),
    { seed: 17, numRuns: 6, endOnFailure: true },
  );
  // Were they all refused at the door, nothing would have been tried.
  expect(taken).toBeGreaterThan(mutations.length * 2);
  // What goes on after its answer, too.
  expect(
    readFileSync(system.server.logPath, 'utf8')
      .split('\n')
      .filter((line) => /"level":"(error|fatal)"/.test(line)),
  ).toEqual([]);
  expect((await system.graphql('{ verifyAudit { ok fault { seq message } } }')).verifyAudit).toEqual({
    ok: true,
    fault: null,
  });
});
