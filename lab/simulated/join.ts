// Implements POST /swarm/join: connects to the manager, validates the token and adds the node.
import { getListenPort, parseAdvertiseAddress, parseListenAddress, parseRemoteAddress } from './addresses.ts';
import { ApiError, ERROR_MESSAGES, grpcError } from './api-error.ts';
import { recordEffect } from './effects.ts';
import { generateId, parseJoinToken, toHexDigest } from './identifiers.ts';
import { assertSwarmCompatible, createMembership, parseAvailability } from './init.ts';
import { getString, getStrings, type JsonObject } from './json-fields.ts';
import { type Availability, type Cluster, canReach, type Engine, type Role, type World } from './model.ts';
import { addNode, createNode } from './nodes.ts';
import { canReachLeader } from './quorum.ts';
import { joinRaft } from './roles.ts';

const WORKER_JOIN_MS = 90;
const MANAGER_JOIN_MS = 550;
/** swarmkit retries for this long before it returns a refusal. */
const REFUSAL_MS = 10_000;
const RESPONSE_TIMEOUT_MS = 20_000;
const RETRY_MS = 500;
/** swarmkit sends up to five certificate requests, with this timeout and pause (ca/certificates.go). */
const CERTIFICATE = { requests: 5, timeoutMs: 5_000, pauseMs: 2_000 };

type JoinRequest = {
  readonly remote: string;
  /** Undefined if the request has no token. */
  readonly token: { digest: string; secret: string } | undefined;
  readonly availability: Availability;
  readonly address: string;
  readonly listenAddr: string;
};

const parseRequest = (engine: Engine, body: JsonObject): JoinRequest => {
  const listen = getString(body, 'ListenAddr');
  if (listen === '') throw new ApiError(400, 'invalid ListenAddr "": invalid empty address');
  const [remote] = getStrings(body, 'RemoteAddrs');
  if (remote === undefined) throw new ApiError(400, 'at least 1 RemoteAddr is required to join');
  const listenAddr = parseListenAddress(engine, listen);
  let address = engine.address;
  try {
    address = parseAdvertiseAddress(engine, getString(body, 'AdvertiseAddr'));
  } catch {
    // The engine ignores an invalid address here, because the manager sees the real one anyway.
  }
  const availability = parseAvailability(body);
  const text = getString(body, 'JoinToken');
  const token = parseJoinToken(text);
  if (text !== '' && !token) throw new ApiError(500, 'invalid join token');
  return { remote, token, availability, address, listenAddr };
};

/**
 * Returns what is found at the address: a swarm with a leader, `closed` for a closed port, or `silent` if
 * nothing responds.
 */
const connectToManager = (world: World, engine: Engine, remote: string): Cluster | 'closed' | 'silent' => {
  const { host, port } = parseRemoteAddress(remote);
  const target = [...world.engines].find((other) => other.address === host);
  if (!target?.powered || engine.cable === 'cut' || target.cable === 'cut' || target.process === 'paused')
    return 'silent';
  const { membership } = target;
  const listenPort = membership ? getListenPort(membership.listenAddr) : '';
  if (target.process === 'stopped' || port !== listenPort) return 'closed';
  if (membership?.state !== 'active' || membership.role !== 'manager') return 'closed';
  const isResponsive = canReachLeader(world, membership.cluster, target) && canReach(engine, target);
  return isResponsive ? membership.cluster : 'silent';
};

const createConnectionRefusedError = (engine: Engine, remote: string): ApiError => {
  const { host, port } = parseRemoteAddress(remote);
  const colon = engine.profile.strictBody ? ':' : '';
  return grpcError(
    'Unavailable',
    `connection error: desc = "transport: Error while dialing${colon} dial tcp ${host}:${port}: connect: connection refused"`,
  );
};

const findTokenError = (cluster: Cluster, token: JoinRequest['token']): ApiError | undefined => {
  const digest = token && toHexDigest(token.digest);
  if (digest !== undefined && digest !== Buffer.from(cluster.ca.digest).toString('hex')) {
    return new ApiError(500, `remote CA does not match fingerprint. Expected: ${digest}`);
  }
  if (token && Object.values(cluster.tokenSecrets).includes(token.secret)) return undefined;
  return grpcError('InvalidArgument', 'A valid join token is necessary to join this cluster');
};

/** Waits until writes are committed, and returns how many certificate requests have timed out by then. */
const waitForCommit = async (world: World, cluster: Cluster): Promise<number> => {
  if (!cluster.isCatchingUp) return 0;
  const { requests, timeoutMs, pauseMs } = CERTIFICATE;
  const startMs = world.clock.nowMs();
  while (cluster.isCatchingUp) await world.clock.wait(RETRY_MS);
  return Math.min(
    requests - 1,
    Math.floor((world.clock.nowMs() - startMs + pauseMs) / (timeoutMs + pauseMs)),
  );
};

const addToCluster = async (
  world: World,
  engine: Engine,
  cluster: Cluster,
  request: JoinRequest,
): Promise<void> => {
  const role: Role = request.token?.secret === cluster.tokenSecrets.manager ? 'manager' : 'worker';
  const spec = { Labels: {}, Role: role, Availability: request.availability };
  for (let timedOut = await waitForCommit(world, cluster); timedOut > 0; timedOut -= 1)
    createNode(world, cluster, engine, { id: generateId(), address: '', spec });
  await world.clock.wait(role === 'worker' ? WORKER_JOIN_MS : MANAGER_JOIN_MS);
  const membership = createMembership(cluster, generateId(), request.listenAddr);
  engine.membership = membership;
  const node = addNode(world, cluster, engine, { id: membership.nodeId, address: request.address, spec });
  const source = { through: engine.hostname, cluster: cluster.id, subject: node.id };
  recordEffect(world, { ...source, path: 'joined', old: false, new: true });
  if (role === 'manager') joinRaft(world, cluster, node);
};

const attemptJoin = async (
  world: World,
  engine: Engine,
  request: JoinRequest,
  isStopped: () => boolean,
): Promise<void> => {
  const startMs = world.clock.nowMs();
  const refuse = async (error: ApiError): Promise<never> => {
    await world.clock.wait(startMs + REFUSAL_MS - world.clock.nowMs());
    throw error;
  };
  while (!isStopped()) {
    const found = connectToManager(world, engine, request.remote);
    if (found === 'closed') return refuse(createConnectionRefusedError(engine, request.remote));
    if (found !== 'silent') {
      const error = findTokenError(found, request.token);
      return error ? refuse(error) : addToCluster(world, engine, found, request);
    }
    await world.clock.wait(RETRY_MS);
  }
};

/**
 * @throws ApiError with the engine's timing: immediately for a bad request, after 10 s for a refusal, and
 * after 20 s if nothing responds.
 */
export const joinSwarm = async (world: World, engine: Engine, body: JsonObject): Promise<void> => {
  if (engine.membership || engine.pendingJoin) throw new ApiError(503, ERROR_MESSAGES.alreadyInSwarm);
  assertSwarmCompatible(engine);
  const request = parseRequest(engine, body);
  engine.droppedMembership = undefined;
  let isStopped = false;
  const pending = {
    remote: request.remote,
    stop: () => {
      isStopped = true;
      if (engine.pendingJoin === pending) engine.pendingJoin = undefined;
    },
  };
  engine.pendingJoin = pending;
  const joined = attemptJoin(world, engine, request, () => isStopped).finally(pending.stop);
  const timeout = world.clock.wait(RESPONSE_TIMEOUT_MS).then(() => {
    if (engine.pendingJoin === pending) throw new ApiError(503, ERROR_MESSAGES.joinTimeout);
  });
  // The loser of the race may still reject, which must not become an unhandled rejection.
  timeout.catch(() => {});
  joined.catch(() => {});
  await Promise.race([joined, timeout]);
};
