// No refused request adds more than 64 kB to the database, and a large request that runs is recorded completely.
import { getNamedType, isInputObjectType } from 'graphql';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { postGraphQL } from '../../../lab/client.ts';
import { at } from '../../support/at.ts';
import { withDatabase } from '../../support/database.ts';
import { createGrowthMeter } from '../../support/database-growth.ts';
import { listNodes } from '../../support/docker.ts';
import { waitForOperation } from '../../support/operations.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { repetitions } from '../../support/repetitions.ts';
import { type System, startSystem } from '../../support/system.ts';
import { readAuditRecords } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';
import { getSimulatedEngine } from '../../support/volumes.ts';
import { type ClusterObjects, mutationInputs } from '../access/mutation-inputs.ts';
import { type Field, listRootFields } from '../access/selections.ts';
import {
  completeInput,
  listStringFields,
  oversizedLength,
  type Size,
  type StringField,
  withString,
} from './oversized-inputs.ts';

type Input = Record<string, unknown>;

const maxBytes = 64_000;

let system: System;
let perform: Perform;
let cluster: string;
let node: string;
/** Requests for the first objects reach the validation. Those for the second are refused, whatever they ask for. */
let objectSets: ClusterObjects[];

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 2,
    // Without probes, no address in an input is contacted.
    agentEnv: () => ({
      SKEP_AGENT_ALLOW: 'reads,secrets,membership,nodes,recovery,spec,swarm-secrets,networks,services',
    }),
  });
  cluster = await system.formSwarm({ managers: 1 });
  perform = createPerform(system.server.url, system.server.adminKey);
  node = at(system.members, 1).host.hostname;
  // These names are then taken.
  await perform('createNetwork', { cluster, name: 'new' });
  for (const mutation of ['createSecret', 'createConfig'])
    await perform(mutation, { cluster, name: 'new', value: 'v' });
  await perform('createService', { cluster, name: 'x', image: 'bb:1', replicas: 0 });
  const kinds = [
    'cluster',
    'host',
    'node',
    'operation',
    'key',
    'webhook',
    'channel',
    'silence',
    'delivery',
    'session',
    'account',
  ];
  const missing = Object.fromEntries(kinds.map((kind) => [kind, 'missing'])) as ClusterObjects;
  objectSets = [{ ...missing, cluster, node, host: at(system.members, 1).hostId }, missing];
});
afterAll(() => system?.stop());

const measure = <Result>(work: () => Promise<Result>) =>
  withDatabase(system.dir, async (query) => (await createGrowthMeter(query))(work));

describe('every string of every mutation', () => {
  const hasLongValues = ({ scalar, path }: StringField): boolean =>
    ['String', 'JSON'].includes(scalar) && !['reason', 'idempotencyKey'].includes(path.join());
  /** The largest size that a field accepts stores the most, so each list is tried until one passes. */
  const sizeSeries = (field: StringField): Size[][] => {
    const lengths = [oversizedLength, ...(hasLongValues(field) ? [65_536, 4_096] : []), 255];
    const longLists = [
      [5_000, 1_000, 100, 50].map((items) => ({ length: items > 1_000 ? 8 : 60, items })),
      [500, 100, 20].map((items) => ({ length: 255, items })),
    ];
    return repetitions([lengths.map((length) => ({ length, items: 1 }))], field.isInList ? longLists : []);
  };

  const viewerKeys: string[] = [];
  /** Only the first three denials of a key for a mutation get a record of their own. */
  const getViewerKey = async (requestCount: number): Promise<string> => {
    const index = Math.floor(requestCount / 3);
    viewerKeys[index] ??= (
      await perform('createApiKey', { name: `viewer-${index}`, role: 'VIEWER' })
    ).payload.key;
    return at(viewerKeys, index);
  };

  /** @returns the state of the operation with the code of its failure, or the code of the error. */
  const send = async ({ name, args, type }: Field, key: string, input: unknown) => {
    const fields = 'state summary failure { code message }';
    const selection = getNamedType(type).name === 'Operation' ? fields : `operation { ${fields} }`;
    const document = `mutation($input: ${at(args, 0).type}) { ${name}(input: $input) { ${selection} } }`;
    const { data, errors = [] } = (await postGraphQL(system.server.url, key, document, { input })).body;
    const result = data?.[name] as Record<string, any> | undefined;
    const { state = 'ERROR', failure } = result?.operation ?? result ?? {};
    const code = String(errors[0]?.extensions?.code ?? failure?.code);
    expect(code, `${name}: ${errors[0]?.message}`).not.toBe('INTERNAL');
    return { state, code, message: errors[0]?.message.slice(0, 200) };
  };

  const buildInput = ({ name, args }: Field, objects: ClusterObjects): Input => {
    const type = getNamedType(at(args, 0).type);
    const input = { ...mutationInputs[name]?.(objects) };
    const fields = isInputObjectType(type) ? type.getFields() : {};
    // These would be looked up or contacted. Without them, the required ones get a local address.
    for (const field of ['url', 'registry'])
      if (field in input) input[field] = completeInput(fields[field]?.type ?? type, undefined, field);
    if (fields.resolveImage)
      input.resolveImage = String(fields.resolveImage.type) === 'Boolean' ? false : 'NEVER';
    return completeInput(type, { ...input, ...additions[name] }) as Input;
  };
  /** Grants replace a role and its clusters. */
  const omitConflicts = (input: Input, path: readonly string[]): Input =>
    path[0] === 'grants' ? { ...input, role: undefined, clusters: undefined } : input;
  /** What these need besides their required fields to be valid. */
  const additions: Readonly<Record<string, Input>> = {
    acceptDataMove: { to: 'x' },
    addSecondFactor: { secret: 'A'.repeat(32) },
    createAccount: { role: 'VIEWER', password: 'a long password', clusters: ['missing'] },
    createApiKey: { role: 'VIEWER', clusters: ['missing'] },
    sealAudit: { before: '2020-01-01T00:00:00Z' },
  };

  it.each(listRootFields('Mutation').map((mutation) => [mutation.name, mutation] as const))(
    '%s',
    (_, mutation) =>
      withDatabase(system.dir, async (query) => {
        const measureRequest = await createGrowthMeter(query);
        const { adminKey } = system.server;
        const { type } = at(mutation.args, 0);
        const sendDryRun = (input: Input) =>
          send(mutation, adminKey, { ...input, idempotencyKey: null, dryRun: true });
        const bases = objectSets.map((objects) => buildInput(mutation, objects));
        expect(await sendDryRun(at(bases, 0)), 'the input is valid without a large string').toMatchObject({
          state: expect.not.stringMatching('ERROR'),
        });

        const faults: string[] = [];
        let deniedCount = 0;
        const check = async (label: string, key: string, input: Input): Promise<void> => {
          const { result, bytes } = await measureRequest(() => send(mutation, key, input));
          if (bytes > maxBytes && result.state !== 'SUCCEEDED')
            faults.push(`${label}: ${result.code} stored ${bytes} bytes`);
        };
        /** @returns whether the input passed the first validation. */
        const trySize = async ({ path }: StringField, size: Size): Promise<boolean> => {
          const label = `${path.join('.')} (${size.items} × ${size.length})`;
          for (const base of bases) {
            const input = withString(type, omitConflicts(base, path), { path, size }) as Input;
            const { state } = await sendDryRun(input);
            // A request that runs is no refusal, and could take the cluster apart.
            if (state === 'SUCCEEDED') continue;
            const isValid = state !== 'ERROR';
            if (isValid || size.length === oversizedLength) {
              await check(label, adminKey, input);
              await check(`${label} as a viewer`, await getViewerKey(deniedCount++), input);
            }
            return isValid;
          }
          return true;
        };
        for (const field of listStringFields(type)) {
          for (const sizes of sizeSeries(field))
            for (const size of sizes) if (await trySize(field, size)) break;
          if (field.scalar !== 'ID' || field.path.join() === 'problem') continue;
          const size = { length: 256, items: 1 };
          const { code } = await sendDryRun(
            withString(type, at(bases, 0), { path: field.path, size }) as Input,
          );
          if (code !== 'BAD_USER_INPUT') faults.push(`${field.path.join('.')} takes an id of 256 characters`);
        }
        expect(faults).toEqual([]);
      }),
  );
});

describe('a large request', () => {
  const token = `SWMTKN-1-${'a1'.repeat(25)}-${'b2'.repeat(12)}c`;
  const createLabels = (value: string) =>
    Array.from({ length: 40 }, (_, index) => ({ key: `k${index}`, value }));

  /** Starts an operation that holds the lock of the node until `release` is called. */
  const holdNode = async () => {
    const engine = getSimulatedEngine(at(system.members, 0).host);
    engine.fault({ match: 'POST /nodes/*/update', kind: 'hold', times: 1 });
    onTestFinished(engine.clearFaults);
    const set = [{ key: 'holder', value: crypto.randomUUID() }];
    const { id } = await perform('updateNodeLabels', { nodes: [node], set, waitSeconds: 0 });
    await until(() => engine.faultsLeft() === 0, 'the engine holds the update');
    return { id, release: engine.clearFaults };
  };

  it('is shortened after redaction if it is BUSY, and its idempotency key still works', async () => {
    const holder = await holdNode();
    const input = {
      nodes: [node],
      // Some cut falls into a token, wherever the text ends.
      set: createLabels(`"${token}"`.repeat(45)),
      reason: '\u0001'.repeat(1_000),
      override: Array(2_000).fill('LOCAL_DATA'),
      idempotencyKey: '\u0001'.repeat(200),
      waitSeconds: 0,
    };
    // Five seconds after this refusal, a repetition would be a new attempt.
    await system.withFrozenClock(async () => {
      const { result: busy, bytes } = await measure(async () =>
        waitForOperation(system.graphql, (await perform('updateNodeLabels', input)).id),
      );
      expect(busy).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'BUSY' },
        warnings: [{ code: 'SHORTENED' }],
      });
      expect(bytes).toBeLessThanOrEqual(maxBytes);
      const records = await readAuditRecords(system.graphql, { operation: busy.id });
      expect(records.map(({ phase }) => phase)).toEqual(['INTENT', 'OUTCOME']);
      expect(JSON.stringify(at(records, 0).input)).toMatch(/\[shortened: \d+ more (characters|items)\]/);
      expect(JSON.stringify(records)).not.toContain('a1a1');

      expect((await perform('updateNodeLabels', input)).id).toBe(busy.id);
      const changedAtEnd = { ...input, set: [...input.set, { key: 'last' }] };
      expect((await perform.error('updateNodeLabels', changedAtEnd)).code).toBe('IDEMPOTENCY_CONFLICT');
    });
    holder.release();
    await waitForOperation(system.graphql, holder.id);
  });

  it('stores little of a large stack that is refused, and gives its caller the whole refusal', async () => {
    const service = { image: 'bb:1', volumes: ['/etc:/host'], deploy: { replicas: 0 } };
    const services = Object.fromEntries(
      Array.from({ length: 300 }, (_, index) => [`service${index}`, service]),
    );
    const files = [{ name: 'stack.yml', content: JSON.stringify({ services }) }];
    const { result, bytes } = await measure(() =>
      perform('deployStack', { cluster, stack: 'large', files, resolveImage: 'NEVER' }),
    );
    expect(result.state).toBe('REFUSED');
    expect(bytes).toBeLessThanOrEqual(maxBytes);
    expect(result.targets).toHaveLength(301);
    const stored = await waitForOperation(system.graphql, result.id);
    expect(stored.failure.code).toBe(result.failure.code);
    const omitted = 301 - (stored.targets.length - 1);
    expect(stored.targets.at(-1)).toMatchObject({
      kind: 'OMITTED',
      name: `[shortened: ${omitted} more targets]`,
    });
  });

  it('resumes from the queue after a restart, and is recorded completely before its change', async () => {
    const holder = await holdNode();
    const set = createLabels('v'.repeat(1_000));
    const request = perform('updateNodeLabels', { nodes: [node], set, waitSeconds: 120 }).catch(() => null);
    const id: string = await until(async () => {
      const { operations } = await system.graphql(
        '{ operations(filter: { state: [QUEUED] }) { edges { node { id } } } }',
      );
      return operations.edges.find((edge: any) => edge.node.id !== holder.id)?.node.id;
    }, 'the request is queued');
    await system.server.stop();
    await request;
    holder.release();
    await system.server.start();
    expect((await waitForOperation(system.graphql, id)).state).toBe('SUCCEEDED');
    const nodes = await listNodes(at(system.members, 0).host);
    expect(nodes.find(({ Description }) => Description.Hostname === node)?.Spec.Labels).toMatchObject(
      Object.fromEntries(set.map(({ key, value }) => [key, value])),
    );
    expect(await readAuditRecords(system.graphql, { operation: id })).toMatchObject([
      { phase: 'INTENT', input: { set } },
      { phase: 'OUTCOME' },
    ]);
  });

  it('has its intent in the audit log when the engine gets its change', async () => {
    const engine = getSimulatedEngine(at(system.members, 0).host);
    engine.fault({ match: 'POST /nodes/*/update', kind: 'hold', times: 1 });
    onTestFinished(engine.clearFaults);
    const set = createLabels('w'.repeat(1_000));
    const { id } = await perform('updateNodeLabels', { nodes: [node], set, waitSeconds: 0 });
    await until(() => engine.faultsLeft() === 0, 'the engine holds the update');
    expect(await readAuditRecords(system.graphql, { operation: id })).toMatchObject([
      { phase: 'INTENT', input: { set } },
    ]);
  });

  it('has its intent in the audit log before it cancels a stuck operation', async () => {
    const service = 'stuck';
    await perform('createService', { cluster, name: service, image: 'bb:1', replicas: 0 });
    const change = { cluster, service, replicas: 1, constraints: ['node.labels.disk == none'] };
    const stuck = await perform('updateService', { ...change, waitSeconds: 0 });
    const labels = createLabels('x'.repeat(1_000));
    const repair = await perform('updateService', {
      cluster,
      service,
      replicas: 0,
      labels,
      waitSeconds: 100,
    });
    expect(repair.state).toBe('SUCCEEDED');
    const records = await readAuditRecords(system.graphql, { action: 'updateService' });
    expect(records.slice(-4)).toMatchObject([
      { operationId: stuck.id, phase: 'INTENT' },
      { operationId: repair.id, phase: 'INTENT', input: { labels } },
      { operationId: stuck.id, phase: 'OUTCOME', outcome: 'CANCELLED' },
      { operationId: repair.id, phase: 'OUTCOME' },
    ]);
  });
});

it('leaves an audit log that can be read and verified', async () => {
  const records = await readAuditRecords(system.graphql, { action: 'deployStack' });
  expect(records.length).toBeGreaterThan(0);
  expect((await system.graphql('{ verifyAudit { ok } }')).verifyAudit.ok).toBe(true);
});
