// Compiles queries that only read what is in memory into functions that write their JSON. The text of a document
// never becomes code: these are closures around the schema's own resolvers.
import {
  type DocumentNode,
  type FieldNode,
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
} from 'graphql';
import { collectFields, collectSubfields } from 'graphql/execution/collectFields.js';
import type { Permission } from '../../access/permissions.ts';
import type { Context } from '../../graphql/context.ts';
import { dependencyOf, permissionOf } from '../../graphql/projection.ts';

type Variables = { readonly [name: string]: unknown };
type Run = { context: Context; variables: Variables };
type Write = (value: unknown, run: Run) => string;

export type CompiledQuery = {
  /** Required by the root fields. */
  permissions: readonly Permission[];
  /** The answer also depends on the newest event. */
  ofEvents: boolean;
  /** The answer may be another one at any moment. */
  ofNow: boolean;
  /** All at once, so that everything is of one version. @returns null: only graphql's own execution can answer this. */
  write(context: Context): string | null;
};

const noArguments = {};
const noInfo = undefined as unknown as GraphQLResolveInfo;

/** Thrown where graphql's own execution has to take over: errors, promises, fields of other state. Callers never see it. */
const unsupported = new Error('not supported by compiled queries');
const giveUp = (): never => {
  throw unsupported;
};
/** Reads of engines are left to graphql's own execution. Begun here too, each would run twice. */
const inMemory = ({ services, ...context }: Context): Context => ({
  ...context,
  services: { ...services, all: giveUp, one: giveUp },
});

/** As `Date.toISOString` writes it. */
const isoTime = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;
/** No control characters, quotes, backslashes or surrogates, which JSON escapes. */
const plainText = /^[ !#-[\]-\ud7ff\ue000-\uffff]*$/;
const writeText = (value: unknown): string | false =>
  typeof value === 'string' &&
  (value.length < 1_000 && plainText.test(value) ? `"${value}"` : JSON.stringify(value));

/** False: the value needs the type's `serialize`. */
const fastWriters: Readonly<Record<string, (value: unknown) => string | false>> = {
  String: writeText,
  ID: writeText,
  DateTime: (value) => typeof value === 'string' && isoTime.test(value) && `"${value}"`,
  Int: (value) => typeof value === 'number' && value === (value | 0) && `${value}`,
  Float: (value) => Number.isFinite(value) && `${value}`,
  Boolean: (value) => typeof value === 'boolean' && `${value}`,
};

const writeLeaf = (type: GraphQLLeafType): Write => {
  const serialize = (value: unknown): string => {
    if (value instanceof Error || value instanceof Promise) return giveUp();
    const result = type.serialize(value);
    return result == null ? giveUp() : (JSON.stringify(result) ?? giveUp());
  };
  if (isEnumType(type)) {
    const names = new Map<unknown, string>(type.getValues().map(({ name, value }) => [value, `"${name}"`]));
    return (value) => names.get(value) ?? serialize(value);
  }
  const fast = fastWriters[type.name];
  return fast ? (value) => fast(value) || serialize(value) : serialize;
};

/** @param variables decide about @include and @skip. @throws {@link unsupported} */
const compile = (
  schema: GraphQLSchema,
  document: DocumentNode,
  operation: OperationDefinitionNode,
  variables: Variables,
) => {
  const fragments: Record<string, FragmentDefinitionNode> = Object.fromEntries(
    document.definitions.flatMap((each) =>
      each.kind === Kind.FRAGMENT_DEFINITION ? [[each.name.value, each]] : [],
    ),
  );
  const permissions = new Set<Permission>();
  let ofEvents = false;
  let ofNow = false;

  const writeValue = (type: GraphQLOutputType, nodes: readonly FieldNode[]): Write => {
    if (isNonNullType(type)) {
      const write = writeNonNull(type.ofType, nodes);
      return (value, run) => (value == null ? giveUp() : write(value, run));
    }
    const write = writeNonNull(type, nodes);
    return (value, run) => (value == null ? 'null' : write(value, run));
  };

  const writeNonNull = (type: GraphQLOutputType, nodes: readonly FieldNode[]): Write => {
    if (isLeafType(type)) return writeLeaf(type);
    if (isListType(type)) {
      const write = writeValue(type.ofType, nodes);
      return (value, run) => {
        if (!Array.isArray(value)) return giveUp();
        let text = '';
        for (const each of value) text += text === '' ? write(each, run) : `,${write(each, run)}`;
        return `[${text}]`;
      };
    }
    if (!isObjectType(type) || type.isTypeOf) return giveUp();
    const write = writeFields(type, collectSubfields(schema, fragments, variables, type, nodes), false);
    return (value, run) =>
      typeof value !== 'object' || value instanceof Error || value instanceof Promise
        ? giveUp()
        : write(value, run);
  };

  const writeField = (
    parentType: GraphQLObjectType,
    key: string,
    fieldNodes: readonly FieldNode[],
    isRoot: boolean,
  ): Write => {
    const [node] = fieldNodes;
    if (node?.name.value === TypeNameMetaFieldDef.name) return () => `"${parentType.name}"`;
    const field = node && parentType.getFields()[node.name.value];
    const dependency = field && dependencyOf(parentType, field);
    if (!node || !field || !dependency) return giveUp();
    const permission = permissionOf(field);
    // graphql reports a refused inner field with its path.
    if (permission === 'unknown' || (permission !== null) !== isRoot) return giveUp();
    if (permission) permissions.add(permission);
    ofEvents ||= dependency === 'events';
    ofNow ||= dependency === 'now';
    const write = writeValue(field.type, fieldNodes);
    const { resolve, name, args, type: returnType } = field;
    if (!resolve)
      return (source, run) => {
        const value = (source as Variables)[name];
        return typeof value === 'function' ? giveUp() : write(value, run);
      };
    // Only permission checks need the info, and only root fields have them.
    if (!isRoot && args.length === 0)
      return (source, run) => write(resolve(source, noArguments, run.context, noInfo), run);
    const path = { prev: undefined, key, typename: parentType.name };
    const fixed = { fieldName: name, fieldNodes, returnType, parentType, path, schema, fragments, operation };
    return (source, run) => {
      const info = { ...fixed, rootValue: undefined, variableValues: run.variables };
      const given = getArgumentValues(field, node, run.variables);
      return write(resolve(source, given, run.context, info), run);
    };
  };

  const writeFields = (
    type: GraphQLObjectType,
    fields: ReadonlyMap<string, readonly FieldNode[]>,
    isRoot: boolean,
  ): Write => {
    const written = [...fields].map(([key, nodes], index) => ({
      before: `${index === 0 ? '' : ','}${JSON.stringify(key)}:`,
      write: writeField(type, key, nodes, isRoot),
    }));
    return (value, run) => {
      let text = '{';
      for (const { before, write } of written) text += before + write(value, run);
      return `${text}}`;
    };
  };

  const root = schema.getQueryType();
  if (!root || operation.operation !== OperationTypeNode.QUERY) return giveUp();
  const fields = collectFields(schema, fragments, variables, root, operation.selectionSet);
  const write = writeFields(root, fields, true);
  return { permissions: [...permissions], ofEvents, ofNow, write };
};

/** Compiled queries that are kept for one document. */
const maxPerDocument = 8;

/** @returns null: graphql's own execution has to answer it. */
export type CompileQuery = (
  document: DocumentNode,
  operation: OperationDefinitionNode,
  variables: Variables,
) => CompiledQuery | null;

export const createCompileQuery = (schema: GraphQLSchema): CompileQuery => {
  const known = new WeakMap<DocumentNode, Map<string, ReturnType<typeof compile> | null>>();
  const compileOrNull = (...query: Parameters<typeof compile>) => {
    try {
      return compile(...query);
    } catch (error) {
      if (error === unsupported) return null;
      throw error;
    }
  };
  return (document, operation, given) => {
    const { coerced: variables } = getVariableValues(schema, operation.variableDefinitions ?? [], given);
    if (!variables) return null;
    const ofDocument = known.get(document) ?? new Map<string, ReturnType<typeof compile> | null>();
    known.set(document, ofDocument);
    // @include and @skip take booleans.
    const booleans = Object.entries(variables).filter(([, value]) => typeof value === 'boolean');
    const key = JSON.stringify([operation.name?.value, booleans]);
    let compiled = ofDocument.get(key);
    if (compiled === undefined) {
      compiled = compileOrNull(schema, document, operation, variables);
      if (ofDocument.size < maxPerDocument) ofDocument.set(key, compiled);
    }
    if (!compiled) return null;
    const { write } = compiled;
    return {
      ...compiled,
      write: (context) => {
        try {
          return write(undefined, { context: inMemory(context), variables });
        } catch {
          // graphql's own execution meets the same error and reports it with its path.
          return null;
        }
      },
    };
  };
};
