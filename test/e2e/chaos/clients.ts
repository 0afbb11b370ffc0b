// Clients that continuously change clusters, and log their requests and responses.
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { type GraphQLResponse, postGraphQL } from '../../../lab/client.ts';
import { at } from '../../support/at.ts';
import { buildMutationDocument } from '../../support/perform.ts';
import type { Arena } from './arena.ts';

/** One call, from its first attempt to its response. */
export type Call = {
  client: number;
  mutation: string;
  input: Record<string, any>;
  /** `from` is when it was first sent and `until` when its response arrived, in milliseconds since 1970. */
  from: number;
  until: number;
  attempts: number;
  /** The operation in the response, or null after an error or without a response. */
  operation: Record<string, any> | null;
  error: { code: string; message: string } | null;
};

export type Clients = {
  calls: readonly Call[];
  /** Returns the number of completed calls. */
  completed(): number;
  /** Returns the number of calls that are waiting for a response. */
  inFlight(): number;
  /** Starts the clients, unless they are already running. */
  start(): void;
  /** Starts no more calls, and resolves when all pending ones have completed. */
  stop(): Promise<void>;
};

type Snapshot = {
  nodes: { id: string; cluster: string; role: string; state: string; hostId: string | null }[];
  hosts: { id: string; localState: string | null }[];
};

const clientCount = 4;
/** Even a server that is killed constantly is available in between. */
const callTimeoutMs = 900_000;
const retryMs = 150;
/**
 * This is added to `waitSeconds`. After it the client retries with the same idempotency key, as any client
 * should.
 */
const responseTimeoutMs = 30_000;
/** The server's current schema. */
const schemaText = readFileSync(new URL('../../../schema.graphql', import.meta.url), 'utf8');
const weights = {
  labels: 8,
  availability: 4,
  promote: 3,
  demote: 3,
  rotate: 1,
  reveal: 1,
  leave: 1,
  join: 2,
  remove: 1,
  cancel: 1,
  drain: 2,
  decommission: 1,
  settings: 1,
  rotateCa: 0.5,
  rename: 1,
  key: 1,
};
type ChangeKind = keyof typeof weights;
const weightedKinds = (Object.keys(weights) as ChangeKind[]).flatMap((kind) =>
  Array<ChangeKind>(Math.round(2 * weights[kind])).fill(kind),
);

const readSnapshot = async ({ system, clusters }: Arena): Promise<Snapshot> => {
  const response = await system.graphql(
    '{ nodes(first: 1000) { edges { node { id role cluster { id } status { state } host { id } } } } hosts(first: 1000) { edges { node { id swarm { localState } } } } }',
  );
  return {
    nodes: response.nodes.edges
      .map(({ node }: Record<string, any>) => ({
        id: node.id,
        cluster: node.cluster.id,
        role: node.role,
        state: node.status.state,
        hostId: node.host?.id ?? null,
      }))
      .filter(({ cluster }: { cluster: string }) => clusters.includes(cluster)),
    hosts: response.hosts.edges.map(({ node }: Record<string, any>) => ({
      id: node.id,
      localState: node.swarm?.localState ?? null,
    })),
  };
};

export const createClients = (arena: Arena): Clients => {
  const { random, system } = arena;
  const calls: Call[] = [];
  let callCount = 0;
  let pendingCount = 0;
  let running = false;
  let workers: Promise<void>[] = [];

  /** Chooses a change that makes sense for the snapshot, or returns null if none of this kind does. */
  const chooseChange = (
    kind: ChangeKind,
    snapshot: Snapshot,
  ): [mutation: string, input: Record<string, any>] | null => {
    const cluster = random.pick(arena.clusters);
    const clusterNodes = snapshot.nodes.filter((node) => node.cluster === cluster);
    if (clusterNodes.length === 0) return null;
    const pickNodeIds = (candidates: typeof clusterNodes, max: number): string[] => {
      const count = Math.min(candidates.length, 1 + random.below(max));
      const remaining = [...candidates];
      return Array.from(
        { length: count },
        () => at(remaining.splice(random.below(remaining.length), 1), 0).id,
      );
    };
    const override = random.below(3) === 0 ? ['NO_FAULT_TOLERANCE', 'LAST_ACTIVE_NODE'] : [];
    const managers = clusterNodes.filter(({ role }) => role === 'MANAGER');
    const workerNodes = clusterNodes.filter(({ role }) => role === 'WORKER');
    switch (kind) {
      case 'labels':
        return [
          'updateNodeLabels',
          random.below(5) === 0
            ? { cluster, nodes: pickNodeIds(clusterNodes, 2), remove: [`k${random.below(4)}`] }
            : {
                cluster,
                nodes: pickNodeIds(clusterNodes, 3),
                set: [{ key: `k${random.below(4)}`, value: `v${callCount}` }],
              },
        ];
      case 'availability':
        return [
          'setNodeAvailability',
          {
            cluster,
            nodes: pickNodeIds(clusterNodes, 2),
            availability: random.pick(['DRAIN', 'ACTIVE', 'ACTIVE', 'PAUSE']),
            override,
          },
        ];
      case 'promote':
        return workerNodes.length === 0
          ? null
          : ['promoteNodes', { cluster, nodes: pickNodeIds(workerNodes, 2) }];
      case 'demote':
        return managers.length === 0
          ? null
          : ['demoteNodes', { cluster, nodes: pickNodeIds(managers, 2), override }];
      case 'rotate':
        return ['rotateJoinToken', { cluster, role: random.pick(['WORKER', 'MANAGER']) }];
      case 'reveal':
        return ['revealJoinToken', { cluster, role: random.pick(['WORKER', 'MANAGER']) }];
      case 'leave': {
        const hosts = clusterNodes.flatMap(({ hostId, state }) =>
          hostId && state === 'READY' ? [hostId] : [],
        );
        return hosts.length === 0 ? null : ['leaveSwarm', { hosts: [random.pick(hosts)], override }];
      }
      case 'join': {
        const free = snapshot.hosts.filter(({ localState }) => localState === 'INACTIVE');
        const host = free.length === 0 ? null : random.pick(free).id;
        return host === null
          ? null
          : [
              'joinHosts',
              {
                cluster,
                hosts: [{ host, labels: [{ key: 'k0', value: `v${callCount}` }] }],
                role: random.pick(['WORKER', 'MANAGER']),
              },
            ];
      }
      case 'remove': {
        const gone = clusterNodes.filter(({ state }) => state === 'DOWN');
        if (gone.length > 0) return ['removeNodes', { cluster, nodes: pickNodeIds(gone, 1) }];
        return workerNodes.length > 1 && random.below(3) === 0
          ? ['removeNodes', { cluster, nodes: pickNodeIds(workerNodes, 1), force: true, override }]
          : null;
      }
      case 'cancel': {
        const open = calls.findLast(({ operation }) => operation !== null && operation.endedAt === null);
        return open?.operation ? ['cancelOperation', { id: open.operation.id }] : null;
      }
      case 'drain':
        return [
          'drainNodes',
          { cluster, nodes: pickNodeIds(clusterNodes, 2), deadlineSeconds: 5 + random.below(20), override },
        ];
      case 'decommission':
        return schemaText.includes(' decommissionNodes(') && workerNodes.length > 1
          ? [
              'decommissionNodes',
              { cluster, nodes: pickNodeIds(workerNodes, 1), override, deadlineSeconds: 20 },
            ]
          : null;
      case 'settings':
        return ['updateCluster', { cluster, taskHistoryLimit: 1 + random.below(20) }];
      case 'rotateCa':
        return ['rotateCA', { cluster, deadlineSeconds: 20 }];
      case 'rename':
        return ['renameHost', { id: random.pick(snapshot.hosts).id, name: `host-${callCount}` }];
      case 'key':
        return ['createApiKey', { name: `key ${callCount}`, role: 'VIEWER' }];
      default:
        return kind satisfies never;
    }
  };

  const send = async (call: Call): Promise<GraphQLResponse | null> => {
    try {
      const { body } = await postGraphQL(
        system.server.url,
        system.server.adminKey,
        buildMutationDocument(call.mutation),
        { input: call.input },
        call.input.waitSeconds * 1_000 + responseTimeoutMs,
      );
      return body;
    } catch (error) {
      const { idempotencyKey } = call.input;
      arena.appendHistory('clients', { attempt: call.attempts, of: idempotencyKey, failed: String(error) });
      return null;
    }
  };

  /** Retries until there is a response, always with the same idempotency key, so that it is one intent. */
  const sendWithRetries = async (call: Call): Promise<void> => {
    arena.appendHistory('clients', {
      invoke: call.input.idempotencyKey,
      mutation: call.mutation,
      input: call.input,
    });
    for (; Date.now() - call.from < callTimeoutMs; call.attempts += 1) {
      const response = await send(call);
      call.error = null;
      if (response === null) {
        await delay(retryMs);
        continue;
      }
      const [error] = response.errors ?? [];
      if (error) call.error = { code: String(error.extensions?.code), message: error.message };
      const data = response.data?.[call.mutation] as Record<string, any> | undefined;
      call.operation = data ? (data.operation ?? data) : null;
      for (const secret of [data?.token, data?.key, data?.secret])
        if (typeof secret === 'string') arena.secrets.add(secret);
      // This error is temporary: the intent could not be recorded, so nothing was done.
      if (call.error?.code !== 'AUDIT_UNAVAILABLE') break;
      await delay(retryMs);
    }
    call.until = Date.now();
    const { id, state, failure } = call.operation ?? {};
    arena.appendHistory('clients', {
      answer: call.input.idempotencyKey,
      id,
      state,
      failure,
      error: call.error,
    });
  };

  const runClient = async (client: number): Promise<void> => {
    while (running) {
      const snapshot = await readSnapshot(arena).catch(() => null);
      const chosen = snapshot && chooseChange(random.pick(weightedKinds), snapshot);
      if (!chosen) {
        await delay(retryMs);
        continue;
      }
      const [mutation, input] = chosen;
      callCount += 1;
      const call: Call = {
        client,
        mutation,
        input: {
          ...input,
          idempotencyKey: `call ${callCount}`,
          reason: `chaos ${callCount}`,
          waitSeconds: random.pick([0, 2, 10, 20]),
        },
        from: Date.now(),
        until: 0,
        attempts: 0,
        operation: null,
        error: null,
      };
      calls.push(call);
      pendingCount += 1;
      await sendWithRetries(call).finally(() => {
        pendingCount -= 1;
      });
    }
  };

  return {
    calls,
    completed: () => calls.length - pendingCount,
    inFlight: () => pendingCount,
    start: () => {
      if (running) return;
      running = true;
      workers = Array.from({ length: clientCount }, (_, client) => runClient(client));
    },
    stop: async () => {
      running = false;
      await Promise.all(workers);
    },
  };
};
