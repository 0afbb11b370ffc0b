// Lets every argument that takes the id of a cluster or host also take its name, and makes `cluster` optional. It is
// applied to the finished schema, so resolvers always receive ids, and new fields need no code for it.
import {
  type GraphQLArgument,
  type GraphQLField,
  type GraphQLInputField,
  type GraphQLSchema,
  getNamedType,
  getNullableType,
  isInputObjectType,
  isListType,
  isNonNullType,
  isObjectType,
} from 'graphql';
import type { Context } from '../graphql/context.ts';
import { getFieldPermission } from '../graphql/projection.ts';
import { listVisibleClusters, nameClusterInFailure } from '../graphql/step-cluster.ts';
import { isHostInScope } from '../hosts/actions.ts';
import { looksLikeId } from '../platform/ids.ts';
import {
  clusterNotFoundError,
  findClusterByReference,
  requireOnlyCluster,
} from '../swarm/clusters/reference.ts';

type Input = GraphQLArgument | GraphQLInputField;
type Values = Record<string, unknown>;
/** `isStrict`: an unknown name of a cluster is an error. Otherwise the resolver gets it as if it were an id. */
type Request = { context: Context; isStrict: boolean } & Pick<Context, 'onClusterResolved'>;
type Resolve<Value> = (value: Value, request: Request) => Value;

/** References by the name of an argument or input field, or by `owner.name` where the name is ambiguous. */
const referenceKinds: ReadonlyMap<string, 'cluster' | 'host'> = new Map([
  ...['cluster', 'clusters', 'cluster.id', 'ClusterFilter.ids', 'RebuildClusterInput.into'].map(
    (key) => [key, 'cluster'] as const,
  ),
  ...[
    'host',
    'hosts',
    'host.id',
    'HostFilter.ids',
    'ReplaceHostInput.hostId',
    'ReplaceHostInput.replacementId',
  ].map((key) => [key, 'host'] as const),
  ...['Rename', 'Revoke', 'Release', 'Forget'].map((verb) => [`${verb}HostInput.id`, 'host'] as const),
]);
/** These destroy state, so the caller must name the cluster. */
const explicitInputs: ReadonlySet<string> = new Set([
  'DissolveClusterInput',
  'ForgetClusterInput',
  'RebuildClusterInput',
  'RecoverClusterInput',
]);
/** These filters look up the remaining names in the audit log, which also has forgotten clusters. */
const auditFilters: ReadonlySet<string> = new Set(['AuditFilter', 'OperationFilter', 'NodeHistoryFilter']);

const resolveCluster: Resolve<string> = (reference, { context, isStrict, onClusterResolved }) => {
  const visible = listVisibleClusters(context);
  const cluster = findClusterByReference(visible, reference);
  // An unknown id matches nothing, as programs that were written against earlier releases expect.
  if (!cluster && isStrict && !looksLikeId(reference)) throw clusterNotFoundError(visible, reference);
  if (cluster && cluster.id !== reference) onClusterResolved?.(cluster.id);
  return cluster?.id ?? reference;
};

const resolveHost: Resolve<string> = (reference, { context: { hosts, principals, requester } }) => {
  const host = hosts.find(reference) ?? hosts.findByName(reference);
  return host && isHostInScope(host, principals.getClusterScope(requester.actor, 'host:read'))
    ? host.id
    : reference;
};

const forEachItem =
  <Item>(resolve: Resolve<Item>): Resolve<unknown> =>
  (value, request) => {
    if (value == null) return value;
    return Array.isArray(value)
      ? value.map((item) => item && resolve(item, request))
      : resolve(value as Item, request);
  };

const addDescription = (input: Input, text: string): void => {
  input.description = input.description ? `${input.description} ${text}` : text;
};

const createReferenceResolver = (owner: string, input: Input): Resolve<unknown> | null => {
  const kind = referenceKinds.get(`${owner}.${input.name}`) ?? referenceKinds.get(input.name);
  if (!kind || getNamedType(input.type).name !== 'ID') return null;
  addDescription(
    input,
    isListType(getNullableType(input.type)) ? 'Takes ids or names.' : 'Takes an id or a name.',
  );
  const resolve = forEachItem(kind === 'host' ? resolveHost : resolveCluster);
  if (auditFilters.has(owner)) return (value, request) => resolve(value, { ...request, isStrict: false });
  if (input.name !== 'cluster' || !isNonNullType(input.type) || explicitInputs.has(owner)) return resolve;
  input.type = input.type.ofType;
  addDescription(input, 'Required unless you can see exactly one cluster.');
  return (value, request) => {
    if (value != null) return resolve(value, request);
    const { id } = requireOnlyCluster(listVisibleClusters(request.context));
    request.onClusterResolved?.(id);
    return id;
  };
};

/** Changes the arguments, input types and resolvers of the schema in place. */
export const acceptNames = (schema: GraphQLSchema): GraphQLSchema => {
  const byInputType = new Map<string, Resolve<unknown> | null>();

  const createInputResolver = (owner: string, input: Input): Resolve<unknown> | null => {
    const type = getNamedType(input.type);
    if (!isInputObjectType(type)) return createReferenceResolver(owner, input);
    if (!byInputType.has(type.name)) {
      // An input type can contain itself.
      byInputType.set(type.name, null);
      const resolve = createValuesResolver(type.name, Object.values(type.getFields()));
      byInputType.set(type.name, resolve && forEachItem(resolve));
    }
    return byInputType.get(type.name) ?? null;
  };

  const createValuesResolver = (owner: string, inputs: readonly Input[]): Resolve<Values> | null => {
    const resolvers = inputs.flatMap((input) => {
      const resolve = createInputResolver(owner, input);
      return resolve ? [{ name: input.name, resolve }] : [];
    });
    if (resolvers.length === 0) return null;
    return (values, request) => {
      const resolved = { ...values };
      for (const { name, resolve } of resolvers) {
        const value = resolve(values[name], request);
        if (value !== undefined) resolved[name] = value;
      }
      return resolved;
    };
  };

  const wrapField = (field: GraphQLField<unknown, Context, Values>, isMutation: boolean): void => {
    const resolveArgs = createValuesResolver(field.name, field.args);
    const hook = field.subscribe ? 'subscribe' : 'resolve';
    const next = field[hook];
    if (!resolveArgs || !next) return;
    const permission = getFieldPermission(field as GraphQLField<unknown, unknown>);
    // A mutation records its refusal, and the lookup of one object is documented to return null.
    const isLookup = isObjectType(field.type) && !field.type.name.endsWith('Connection');
    const isStrict = !isMutation && !isLookup;
    field[hook] = (source, args, context, info) => {
      const isForbidden =
        permission !== null &&
        permission !== 'unknown' &&
        !context.principals.authorize(context.requester.actor, permission, 'anywhere');
      if (isForbidden) return next(source, args, context, info);
      const { onClusterResolved } = context;
      const listeners = hook === 'subscribe' && onClusterResolved && { onClusterResolved };
      const resolved = resolveArgs(args, { context, isStrict, ...listeners });
      if (isMutation) resolved.references = pickReplaced(args.input as Values, resolved.input as Values);
      const { cluster } = (resolved.input ?? resolved) as Values;
      return nameClusterInFailure(context, cluster, () => next(source, resolved, context, info));
    };
  };

  for (const type of Object.values(schema.getTypeMap()))
    if (isObjectType(type) && !type.name.startsWith('__'))
      for (const field of Object.values(type.getFields()))
        wrapField(field, type === schema.getMutationType());
  return schema;
};

/** Returns the original values of the fields that were replaced. */
const pickReplaced = (original: Values, resolved: Values): Values =>
  Object.fromEntries(
    Object.keys(resolved).flatMap((name) =>
      original[name] === resolved[name] ? [] : [[name, original[name]]],
    ),
  );
