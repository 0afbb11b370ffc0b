// Derives one GraphQL document for each root field of the schema. The client package exports them.
import {
  assertObjectType,
  getNamedType,
  getNullableType,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
  parse,
} from 'graphql';

/**
 * @typedef {import('graphql').GraphQLObjectType} ObjectType
 * @typedef {import('graphql').GraphQLField<unknown, unknown>} Field
 * @typedef {(field: Field, fieldType: ObjectType) => boolean} ShouldExpand
 * @typedef {ReturnType<typeof createDefaultDocuments>} DefaultDocuments
 */

/** These fields call the engine, read a history, or would make a page too costly. A caller who needs one writes a document. */
const excludedFields = new Set([
  'Cluster.cleanup',
  'Failure.nextSteps',
  'Failure.subjects',
  'GuardResult.nextSteps',
  'GuardResult.subjects',
  'Host.disk',
  'Host.usageHistory',
  'Impact.services',
  'Node.lastAvailabilityChange',
  'Node.lastRoleChange',
  'Node.tasks',
  'Node.tlsInfo',
  'Node.usageHistory',
  'NodeEvent.actor',
  'NodeEvent.currentNode',
  'Operation.stackReport',
  'OperationEvent.currentOperation',
  'ProblemEvent.currentProblem',
  'Service.data',
  'Service.usageHistory',
  'ServiceEvent.currentService',
  'Stack.latestVersion',
  'Task.ports',
  'Task.usageHistory',
  'TaskCause.excludedNodes',
  'Warning.nextSteps',
  'Warning.subjects',
]);
/** Excluded fields that the query of a single object selects, by its root field. Every role may read them. */
const detailFields = new Map([['node', ['lastAvailabilityChange', 'lastRoleChange']]]);
/** The fields that are selected of an entity that is only referenced. */
const referenceFields = ['id', 'name', 'hostname', 'action', 'state'];
const maxDepth = 6;

/** @param {Field} field */
const isList = (field) => isListType(getNullableType(field.type));
/** @param {ObjectType | null | undefined} type */
const getFields = (type) => Object.values(type?.getFields() ?? {});
/** @type {(type: unknown, name: string) => import('graphql').GraphQLNamedType | undefined} */
const getFieldType = (type, name) =>
  isObjectType(type) ? getNamedType(type.getFields()[name]?.type) : undefined;

/**
 * Entities are the types that have a query of their own, such as nodes, hosts and operations. Each gets a fragment.
 *
 * @param {import('graphql').GraphQLSchema} schema
 */
export const findEntities = (schema) => {
  /** @type {Set<unknown>} */
  const entities = new Set();
  for (const field of getFields(schema.getQueryType())) {
    const type = getNamedType(field.type);
    if (!isObjectType(type)) continue;
    const { node, id } = type.getFields();
    const connectionItem = getFieldType(getFieldType(type, 'edges'), 'node');
    if (connectionItem) entities.add(connectionItem);
    else if (!node && isNonNullType(id?.type)) entities.add(type);
  }
  return entities;
};

/** @param {Set<unknown>} entities */
const createSelector = (entities) => {
  /** @type {Set<ObjectType>} */
  const fragmentTypes = new Set();
  /** @type {(type: ObjectType, otherSelections?: string[]) => string} */
  const spreadFragment = (type, otherSelections = []) => {
    fragmentTypes.add(type);
    return `{ ${[`...${type.name}Parts`, ...otherSelections].join(' ')} }`;
  };
  /** @param {ObjectType} type */
  const selectReference = (type) =>
    `{ ${referenceFields.filter((name) => isLeafType(getFieldType(type, name))).join(' ')} }`;

  /**
   * `shouldExpand` decides whether a nested entity is selected in full or only as a reference.
   *
   * @type {(type: ObjectType, shouldExpand: ShouldExpand, depth: number) => string | null}
   */
  const select = (type, shouldExpand, depth) => {
    const selected = getFields(type).flatMap((field) => {
      const fieldType = getNamedType(field.type);
      // Deprecated fields stay selected, because programs written against earlier releases read them.
      if (field.args.length > 0 || excludedFields.has(`${type.name}.${field.name}`)) return [];
      if (isLeafType(fieldType)) return [field.name];
      if (!isObjectType(fieldType) || depth > maxDepth) return [];
      if (shouldExpand(field, fieldType)) return [`${field.name} ${spreadFragment(fieldType)}`];
      if (entities.has(fieldType))
        return isList(field) ? [] : [`${field.name} ${selectReference(fieldType)}`];
      const nested = select(fieldType, shouldExpand, depth + 1);
      return nested === null ? [] : [`${field.name} ${nested}`];
    });
    return selected.length === 0 ? null : `{ ${selected.join(' ')} }`;
  };

  /** @type {(root: ObjectType) => ShouldExpand} */
  const shouldExpandIn = (root) => (field, fieldType) =>
    entities.has(fieldType) &&
    !isList(field) &&
    // Only an OperationEvent is about its operation. Other events merely reference the one that caused them.
    (fieldType.name !== 'Operation' || !root.name.endsWith('Event') || root.name === 'OperationEvent');

  /** @type {(type: ObjectType, rootField: string) => string[]} */
  const selectDetails = (type, rootField) =>
    (detailFields.get(rootField) ?? []).map(
      (name) => `${name} ${select(assertObjectType(getFieldType(type, name)), () => false, 2)}`,
    );

  return {
    /** @type {(type: ObjectType, rootField: string) => string | null} */
    selectRoot: (type, rootField) =>
      entities.has(type)
        ? spreadFragment(type, selectDetails(type, rootField))
        : select(type, shouldExpandIn(type), 1),
    /** @param {ObjectType} type */
    printFragment: (type) => `fragment ${type.name}Parts on ${type.name} ${select(type, () => false, 1)}`,
    fragmentTypes,
  };
};

/** @param {string} name */
const upperFirst = (name) => name.charAt(0).toUpperCase() + name.slice(1);
/** @param {string} name */
const lowerFirst = (name) => name.charAt(0).toLowerCase() + name.slice(1);

/**
 * Returns a document for each root field, and the fragments that they use, by name.
 *
 * @param {import('graphql').GraphQLSchema} schema
 */
export const createDefaultDocuments = (schema) => {
  const entities = findEntities(schema);
  /** @type {Map<string, string>} */
  const fragments = new Map();
  const roots = {
    query: schema.getQueryType(),
    mutation: schema.getMutationType(),
    subscription: schema.getSubscriptionType(),
  };
  const documents = Object.entries(roots).flatMap(([kind, root]) =>
    getFields(root).map((field) => {
      const { selectRoot, printFragment, fragmentTypes } = createSelector(entities);
      const resultType = getNamedType(field.type);
      const selection = isObjectType(resultType) ? ` ${selectRoot(resultType, field.name)}` : '';
      const variables = field.args.map(({ name, type }) => `$${name}: ${type}`).join(', ');
      const args = field.args.map(({ name }) => `${name}: $${name}`).join(', ');
      const operationName = upperFirst(field.name);
      for (const type of fragmentTypes) fragments.set(`${type.name}Parts`, printFragment(type));
      return {
        kind,
        field: field.name,
        operationName,
        description: field.description ?? '',
        fragmentNames: [...fragmentTypes].map(({ name }) => `${name}Parts`),
        text: `${kind} ${operationName}${variables && `(${variables})`} { ${field.name}${args && `(${args})`}${selection} }`,
      };
    }),
  );
  return { documents, fragments };
};

/**
 * Returns the documents as input for GraphQL Code Generator.
 *
 * @param {DefaultDocuments} defaults
 */
export const parseDefaultDocuments = ({ documents, fragments }) =>
  [...fragments.values(), ...documents.map(({ text }) => text)].map((text, index) => ({
    location: `default document ${index}`,
    document: parse(text),
  }));

/** @param {string} text */
const toDocComment = (text) => `/** ${text.replaceAll('*/', '* /').replaceAll('\n', ' ')} */`;

/**
 * Prints the documents as TypeScript constants, which refer to the types from GraphQL Code Generator.
 *
 * @param {DefaultDocuments} defaults
 */
export const printDefaultDocuments = ({ documents, fragments }) =>
  [
    ...[...fragments].map(([name, text]) => `const ${lowerFirst(name)} = ${JSON.stringify(`\n${text}`)};`),
    ...documents.map(({ kind, field, operationName, description, text, fragmentNames }) => {
      const type = `${operationName}${upperFirst(kind)}`;
      const suffix = fragmentNames.map((name) => ` + ${lowerFirst(name)}`).join('');
      return `${toDocComment(description)}\nexport const ${field} = /* @__PURE__ */ ready<${type}, ${type}Variables>(${JSON.stringify(text)}${suffix});`;
    }),
    '',
  ].join('\n');
