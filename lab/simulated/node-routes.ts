// The routes that list, inspect, update and delete nodes.
import { ApiError, grpcError } from './api-error.ts';
import { accessCluster } from './cluster-access.ts';
import { recordEffect, recordSpecChanges } from './effects.ts';
import { getString, isJsonObject, type JsonObject } from './json-fields.ts';
import type { Availability, Cluster, Engine, NodeSpec, Role, SwarmNode, World } from './model.ts';
import { removeNode, toNodeJson, writeNode } from './nodes.ts';
import { type Filters, hasLabel, parseFilters, parseFlag, parseVersion } from './query.ts';
import { assertDemotable, demote, promote } from './roles.ts';
import { reschedule } from './schedule.ts';

const LIST_FILTERS = ['id', 'name', 'role', 'membership', 'label', 'node.label'];

/**
 * Resolves a reference in Docker's order: full id, exact hostname, unique id prefix.
 * @throws ApiError 404 if nothing matches, or 400 if several nodes do.
 */
const findNode = (cluster: Cluster, ref: string): SwarmNode => {
  const exact = cluster.nodes.get(ref);
  if (exact) return exact;
  const nodes = [...cluster.nodes.values()];
  const named = nodes.filter((node) => node.hostname === ref);
  const matches = named.length > 0 ? named : nodes.filter((node) => node.id.startsWith(ref));
  const [first] = matches;
  if (!first) throw new ApiError(404, `node ${ref} not found`);
  if (matches.length > 1)
    throw new ApiError(400, `node ${ref} is ambiguous (${matches.length} matches found)`);
  return first;
};

const assertFilterValues = (kind: string, values: readonly string[], allowed: readonly string[]): void => {
  const invalid = values.find((value) => !allowed.includes(value));
  if (invalid !== undefined) throw new ApiError(500, `Invalid ${kind} filter: '${invalid}'`);
};

const matchesFilters = (node: SwarmNode, filters: Filters): boolean => {
  const matchesAny = (name: string, test: (value: string) => boolean): boolean => {
    const values = filters.get(name);
    return values === undefined || values.length === 0 || values.some(test);
  };
  return (
    matchesAny('id', (value) => node.id.startsWith(value)) &&
    matchesAny('name', (value) => node.hostname.startsWith(value)) &&
    matchesAny('role', (value) => node.spec.Role === value) &&
    matchesAny('membership', (value) => (node.membershipPending ? 'pending' : 'accepted') === value) &&
    (filters.get('label') ?? []).every((value) => hasLabel(node.engineLabels, value)) &&
    (filters.get('node.label') ?? []).every((value) => hasLabel(node.spec.Labels, value))
  );
};

/** GET /nodes, ordered by id like the real list. */
export const listNodes = async (
  world: World,
  engine: Engine,
  query: URLSearchParams,
): Promise<JsonObject[]> => {
  const filters = parseFilters(engine.profile, query, LIST_FILTERS);
  assertFilterValues('role', filters.get('role') ?? [], ['worker', 'manager']);
  assertFilterValues('membership', filters.get('membership') ?? [], ['accepted', 'pending']);
  const cluster = await accessCluster(world, engine, 'read');
  return [...cluster.nodes.values()]
    .filter((node) => matchesFilters(node, filters))
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map((node) => toNodeJson(world, cluster, node));
};

/** GET /nodes/{id}. */
export const inspectNode = async (world: World, engine: Engine, ref: string): Promise<JsonObject> => {
  const cluster = await accessCluster(world, engine, 'read');
  return toNodeJson(world, cluster, findNode(cluster, ref));
};

const parseRole = (text: string): Role => {
  const role = text.toLowerCase();
  if (role === 'worker' || role === 'manager') return role;
  throw new ApiError(400, `invalid Role: ${JSON.stringify(text)}`);
};

const parseNodeAvailability = (text: string): Availability => {
  const availability = text.toLowerCase();
  if (availability === 'active' || availability === 'pause' || availability === 'drain') return availability;
  throw new ApiError(400, `invalid Availability: ${JSON.stringify(text)}`);
};

const createUnmarshalError = (engine: Engine, value: unknown, field: string, type: string): ApiError => {
  const kind = Array.isArray(value) ? 'array' : typeof value === 'boolean' ? 'bool' : typeof value;
  const prefix = engine.profile.strictBody ? 'invalid JSON: ' : '';
  return new ApiError(
    400,
    `${prefix}json: cannot unmarshal ${kind} into Go struct field ${field} of type ${type}`,
  );
};

const parseLabels = (engine: Engine, body: JsonObject): Record<string, string> => {
  const { labelsField, namesLabelKey } = engine.profile;
  const rawLabels = body.Labels ?? {};
  if (!isJsonObject(rawLabels))
    throw createUnmarshalError(engine, rawLabels, labelsField, 'map[string]string');
  const labels: Record<string, string> = {};
  for (const [key, value] of Object.entries(rawLabels)) {
    if (value !== null && typeof value !== 'string') {
      throw createUnmarshalError(
        engine,
        value,
        namesLabelKey ? `${labelsField}.${key}` : labelsField,
        'string',
      );
    }
    labels[key] = value ?? '';
  }
  return labels;
};

const assertStringFields = (engine: Engine, body: JsonObject): void => {
  const types = { Role: 'swarm.NodeRole', Availability: 'swarm.NodeAvailability', Name: 'string' };
  for (const [field, type] of Object.entries(types)) {
    const value = body[field] ?? '';
    if (typeof value !== 'string') throw createUnmarshalError(engine, value, `NodeSpec.${field}`, type);
  }
};

const parseNodeSpec = (labels: Record<string, string>, body: JsonObject): NodeSpec => {
  const name = getString(body, 'Name');
  return {
    ...(name ? { Name: name } : {}),
    Labels: labels,
    Role: parseRole(getString(body, 'Role')),
    Availability: parseNodeAvailability(getString(body, 'Availability')),
  };
};

/** Enforces the raft and gRPC size limits on the node's spec, in bytes. */
const assertSize = (spec: NodeSpec): void => {
  const size = Buffer.byteLength(JSON.stringify(spec));
  if (size > 4_194_304) {
    throw new ApiError(
      500,
      `rpc error: code = ResourceExhausted desc = grpc: received message larger than max (${size} vs. 4194304)`,
    );
  }
  if (size > 1_500_000) {
    throw grpcError('Unknown', "raft: raft message is too large and can't be sent");
  }
};

/**
 * POST /nodes/{id}/update. The body replaces the entire spec.
 * @throws ApiError 400 for an invalid role or availability, 500 for a stale version, and 400 or 404 for a
 * refused demotion.
 */
export const updateNode = async (
  world: World,
  engine: Engine,
  ref: string,
  query: URLSearchParams,
  body: JsonObject,
): Promise<void> => {
  const labels = parseLabels(engine, body);
  assertStringFields(engine, body);
  const version = parseVersion(query, 'node');
  const cluster = await accessCluster(world, engine, 'write');
  const spec = parseNodeSpec(labels, body);
  const node = findNode(cluster, ref);
  assertSize(spec);
  const old = node.spec;
  if (old.Role === 'manager' && spec.Role === 'worker') assertDemotable(world, cluster, node);
  if (version !== node.versionIndex) throw grpcError('Unknown', 'update out of sequence');
  node.spec = spec;
  node.membershipPending = true;
  recordSpecChanges(world, engine, cluster, old, node);
  const isAvailabilityChanged = old.Availability !== spec.Availability;
  writeNode(
    world,
    cluster,
    node,
    isAvailabilityChanged
      ? { 'availability.new': spec.Availability, 'availability.old': old.Availability }
      : {},
  );
  if (old.Role !== spec.Role) (spec.Role === 'manager' ? promote : demote)(world, cluster, node);
  reschedule(world, cluster);
};

/** DELETE /nodes/{id}. */
export const deleteNode = async (
  world: World,
  engine: Engine,
  ref: string,
  query: URLSearchParams,
): Promise<void> => {
  const cluster = await accessCluster(world, engine, 'write');
  const node = findNode(cluster, ref);
  if (node.spec.Role === 'manager' && cluster.members.has(node.id)) {
    throw grpcError(
      'FailedPrecondition',
      `node ${node.id} is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal`,
    );
  }
  if (node.state === 'ready' && !parseFlag(query, 'force')) {
    throw grpcError('FailedPrecondition', `node ${node.id} is not down and can't be removed`);
  }
  removeNode(world, cluster, node);
  const source = { through: engine.hostname, cluster: cluster.id, subject: node.id };
  recordEffect(world, { ...source, path: 'listed', old: true, new: false });
  reschedule(world, cluster);
};
