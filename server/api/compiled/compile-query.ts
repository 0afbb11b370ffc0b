// Compiles queries that read only in-memory state into functions that write their JSON response. The text of
// a document never becomes code: the functions are closures around the schema's own resolvers.
import {
  type DocumentNode,
  type FragmentDefinitionNode,
  type GraphQLLeafType,
  type GraphQLObjectType,
  type GraphQLOutputType,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  getArgumentValues,
  getVariableValues,
  isEnumType,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
  Kind,
  type OperationDefinitionNode,
  OperationTypeNode,
  TypeNameMetaFieldDef,
  type VariableValues,
} from 'graphql';
import {
  collectFields,
  collectSubfields,
  type FieldDetailsList,
  type GroupedFieldSet,
} from 'graphql/execution/collectFields.js';
import type { Permission } from '../../access/permissions.ts';
import type { Context } from '../../graphql/context.ts';
import { getFieldDependency, getFieldPermission } from '../../graphql/projection.ts';

type Variables = { readonly [name: string]: unknown };
type ExecutionContext = { context: Context; variables: VariableValues };
type Writer = (value: unknown, execution: ExecutionContext) => string;

export type CompiledQuery = {
  /** The permissions that the root fields require. */
  permissions: readonly Permission[];
  /** Whether the response also depends on the newest event. */
  dependsOnEvents: boolean;
  /** Whether the response can change at any moment, so that it cannot be cached. */
  isVolatile: boolean;
  /**
   * Writes the result synchronously, so that all of it comes from one version of the state.
   * @returns null if graphql's standard executor has to run the query.
   */
  write(context: Context): string | null;
};

const noArguments = {};
const noInfo = undefined as unknown as GraphQLResolveInfo;

/**
 * Thrown where graphql's standard executor has to take over: on errors, promises, and fields that read other
 * state. Clients never receive it.
 */
const unsupported = new Error('not supported by compiled queries');
const bailOut = (): never => {
  throw unsupported;
};
/** The standard executor runs the resolver again, so a rejection of this promise must not go unhandled. */
const requireSync = (value: unknown): unknown => {
  if (!(value instanceof Promise)) return value;
  value.catch(() => undefined);
  return bailOut();
};
/** Engine and database reads are left to the standard executor. If they also started here, each would run twice. */
const toInMemoryContext = ({ services, lastKnown, ...context }: Context): Context => ({
  ...context,
  services: { ...services, all: bailOut, one: bailOut },
  lastKnown: { ...lastKnown, readWithFallback: bailOut },
});

/** Matches the format of `Date.toISOString`. */
const isoTimePattern = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;
/**
 * Matches text without the characters that JSON escapes: control characters, quotes, backslashes and
 * surrogates.
 */
const plainTextPattern = /^[ !#-[\]-\ud7ff\ue000-\uffff]*$/;
const writeText = (value: unknown): string | false =>
  typeof value === 'string' &&
  (value.length < 1_000 && plainTextPattern.test(value) ? `"${value}"` : JSON.stringify(value));

/** A writer returns false if the value needs the type's `coerceOutputValue`. */
const fastWriters: Readonly<Record<string, (value: unknown) => string | false>> = {
  String: writeText,
  ID: writeText,
  DateTime: (value) => typeof value === 'string' && isoTimePattern.test(value) && `"${value}"`,
  Int: (value) => typeof value === 'number' && value === (value | 0) && `${value}`,
  Float: (value) => Number.isFinite(value) && `${value}`,
  Boolean: (value) => typeof value === 'boolean' && `${value}`,
};

const createLeafWriter = (type: GraphQLLeafType): Writer => {
  const serialize = (value: unknown): string => {
    if (value instanceof Error || value instanceof Promise) return bailOut();
    const result = type.coerceOutputValue(value);
    return result == null ? bailOut() : (JSON.stringify(result) ?? bailOut());
  };
  if (isEnumType(type)) {
    const names = new Map<unknown, string>(type.getValues().map(({ name, value }) => [value, `"${name}"`]));
    return (value) => names.get(value) ?? serialize(value);
  }
  const fastWriter = fastWriters[type.name];
  return fastWriter ? (value) => fastWriter(value) || serialize(value) : serialize;
};

/**
 * @param variables are used to evaluate `@include` and `@skip`.
 * @throws {@link unsupported}
 */
const compile = (
  schema: GraphQLSchema,
  document: DocumentNode,
  operation: OperationDefinitionNode,
  variables: VariableValues,
) => {
  const fragments: Record<string, FragmentDefinitionNode> = Object.fromEntries(
    document.definitions.flatMap((each) =>
      each.kind === Kind.FRAGMENT_DEFINITION ? [[each.name.value, each]] : [],
    ),
  );
  const fragmentDetails = Object.fromEntries(
    Object.entries(fragments).map(([name, definition]) => [name, { definition }]),
  );
  const permissions = new Set<Permission>();
  let dependsOnEvents = false;
  let isVolatile = false;

  const createValueWriter = (type: GraphQLOutputType, details: FieldDetailsList): Writer => {
    if (isNonNullType(type)) {
      const write = createNonNullWriter(type.ofType, details);
      return (value, execution) => (value == null ? bailOut() : write(value, execution));
    }
    const write = createNonNullWriter(type, details);
    return (value, execution) => (value == null ? 'null' : write(value, execution));
  };

  const createNonNullWriter = (type: GraphQLOutputType, details: FieldDetailsList): Writer => {
    if (isLeafType(type)) return createLeafWriter(type);
    if (isListType(type)) {
      const write = createValueWriter(type.ofType, details);
      return (value, execution) => {
        if (!Array.isArray(value)) return bailOut();
        let text = '';
        for (const item of value) text += text === '' ? write(item, execution) : `,${write(item, execution)}`;
        return `[${text}]`;
      };
    }
    if (!isObjectType(type) || type.isTypeOf) return bailOut();
    const write = createObjectWriter(
      type,
      collectSubfields(schema, fragmentDetails, variables, type, details, true).groupedFieldSet,
      false,
    );
    return (value, execution) =>
      typeof value !== 'object' || value instanceof Error || value instanceof Promise
        ? bailOut()
        : write(value, execution);
  };

  const createFieldWriter = (
    parentType: GraphQLObjectType,
    key: string,
    details: FieldDetailsList,
    isRoot: boolean,
  ): Writer => {
    const fieldNodes = details.map(({ node }) => node);
    const [node] = fieldNodes;
    if (node?.name.value === TypeNameMetaFieldDef.name) return () => `"${parentType.name}"`;
    const field = node && parentType.getFields()[node.name.value];
    const dependency = field && getFieldDependency(parentType, field);
    if (!node || !field || !dependency) return bailOut();
    const permission = getFieldPermission(field);
    // Inner fields with a permission are left to graphql, which reports a forbidden field with its path.
    if (permission === 'unknown' || (permission !== null) !== isRoot) return bailOut();
    if (permission) permissions.add(permission);
    dependsOnEvents ||= dependency === 'events';
    isVolatile ||= dependency === 'now';
    const write = createValueWriter(field.type, details);
    const { resolve, name, args, type: returnType } = field;
    if (!resolve)
      return (source, execution) => {
        const value = (source as Variables)[name];
        return typeof value === 'function' ? bailOut() : write(value, execution);
      };
    // Only permission checks need `info`, and only root fields have them.
    if (!isRoot && args.length === 0)
      return (source, execution) =>
        write(requireSync(resolve(source, noArguments, execution.context, noInfo)), execution);
    const path = { prev: undefined, key, typename: parentType.name };
    const staticInfo = {
      fieldName: name,
      fieldNodes,
      returnType,
      parentType,
      path,
      schema,
      fragments,
      operation,
      getAbortSignal: () => undefined,
      getAsyncHelpers: bailOut,
    };
    return (source, execution) => {
      const info = { ...staticInfo, rootValue: undefined, variableValues: execution.variables };
      const argumentValues = getArgumentValues(field, node, execution.variables);
      return write(requireSync(resolve(source, argumentValues, execution.context, info)), execution);
    };
  };

  const createObjectWriter = (type: GraphQLObjectType, fields: GroupedFieldSet, isRoot: boolean): Writer => {
    const fieldWriters = [...fields].map(([key, details], index) => ({
      prefix: `${index === 0 ? '' : ','}${JSON.stringify(key)}:`,
      write: createFieldWriter(type, key, details, isRoot),
    }));
    return (value, execution) => {
      let text = '{';
      for (const { prefix, write } of fieldWriters) text += prefix + write(value, execution);
      return `${text}}`;
    };
  };

  const root = schema.getQueryType();
  if (!root || operation.operation !== OperationTypeNode.QUERY) return bailOut();
  const { groupedFieldSet } = collectFields(
    schema,
    fragmentDetails,
    variables,
    root,
    operation.selectionSet,
    true,
  );
  const write = createObjectWriter(root, groupedFieldSet, true);
  return { permissions: [...permissions], dependsOnEvents, isVolatile, write };
};

/** The maximum number of compiled queries that are cached for one document. */
const maxPerDocument = 8;

/** @returns null if graphql's standard executor has to run the query. */
export type CompileQuery = (
  document: DocumentNode,
  operation: OperationDefinitionNode,
  variables: Variables,
) => CompiledQuery | null;

export const createCompileQuery = (schema: GraphQLSchema): CompileQuery => {
  const cache = new WeakMap<DocumentNode, Map<string, ReturnType<typeof compile> | null>>();
  const compileOrNull = (...query: Parameters<typeof compile>) => {
    try {
      return compile(...query);
    } catch (error) {
      if (error === unsupported) return null;
      throw error;
    }
  };
  return (document, operation, rawVariables) => {
    const { variableValues: variables } = getVariableValues(
      schema,
      operation.variableDefinitions ?? [],
      rawVariables,
    );
    if (!variables) return null;
    const documentCache = cache.get(document) ?? new Map<string, ReturnType<typeof compile> | null>();
    cache.set(document, documentCache);
    // Only boolean variables can affect compilation, through `@include` and `@skip`.
    const booleans = Object.entries(variables.coerced).filter(([, value]) => typeof value === 'boolean');
    const key = JSON.stringify([operation.name?.value, booleans]);
    let compiled = documentCache.get(key);
    if (compiled === undefined) {
      compiled = compileOrNull(schema, document, operation, variables);
      if (documentCache.size < maxPerDocument) documentCache.set(key, compiled);
    }
    if (!compiled) return null;
    const { write } = compiled;
    return {
      ...compiled,
      write: (context) => {
        try {
          return write(undefined, { context: toInMemoryContext(context), variables });
        } catch {
          // graphql's standard executor hits the same error and reports it with its path.
          return null;
        }
      },
    };
  };
};
