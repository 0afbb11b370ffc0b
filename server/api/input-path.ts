// Finds the argument and the input field to which an error refers.
import {
  type ASTNode,
  type DocumentNode,
  type FieldNode,
  type GraphQLError,
  Kind,
  parse,
  type Source,
  visit,
} from 'graphql';
import { type InputPath, parseInputPath } from '../platform/failure.ts';

/** Nodes do not know their parents, so the document is parsed again, once for all of its errors. */
const documentsBySource = new WeakMap<Source, DocumentNode>();

/** Returns the path of the first argument or value that is the target, or null if it is in no argument. */
const findArgumentPath = (
  source: Source,
  isTarget: (node: ASTNode) => boolean,
  mayContainTarget: (node: ASTNode) => boolean = () => true,
): InputPath | null => {
  const document = documentsBySource.get(source) ?? parse(source);
  documentsBySource.set(source, document);
  const steps: (string | number | null)[] = [];
  let found: InputPath | null = null;
  visit(document, {
    enter: (node, key) => {
      if (found || !mayContainTarget(node)) return false;
      const isNamed = node.kind === Kind.ARGUMENT || node.kind === Kind.OBJECT_FIELD;
      const isInArgument = steps.some((step) => step !== null);
      if (node.kind === Kind.VARIABLE_DEFINITION || node.kind === Kind.DIRECTIVE) return false;
      steps.push(isNamed ? node.name.value : isInArgument && typeof key === 'number' ? key : null);
      if ((isNamed || isInArgument) && isTarget(node)) found = steps.filter((step) => step !== null);
      return undefined;
    },
    leave: () => void steps.pop(),
  });
  return found;
};

/** graphql has the path inside a variable only in its message. */
const variablePathPattern = /^Variable "\$\w+" has invalid value at ([.[][\w.[\]]+): /;
/** A field that is missing or unknown is reported for the object that contains it. */
const objectFieldPattern =
  /^(?:Variable [^:]*: )?Expected value of type "\w+" (?:to include required|not to include unknown) field "(\w+)"/;

const missingArgumentPattern = /^Argument "\w+\.\w+\((\w+):\)" of type/;

/** Queries and mutations share checks, but only some of them have their values inside `input`. */
const adaptPathToArguments = (path: InputPath, field: FieldNode): InputPath => {
  const inner = path[0] === 'input' ? path.slice(1) : path;
  return field.arguments?.some(({ name }) => name.value === 'input') ? ['input', ...inner] : inner;
};

/**
 * Returns null if the error is not about an argument. A variable is replaced by the place of its first use.
 * @param reported the path of the failure that a resolver has thrown.
 */
export const findInputPath = (
  { nodes, source, message }: GraphQLError,
  reported: InputPath | undefined,
): InputPath | null => {
  const node = nodes?.[0];
  if (!node?.loc || !source) return null;
  if (node.kind === Kind.FIELD)
    return reported
      ? adaptPathToArguments(reported, node)
      : (missingArgumentPattern.exec(message)?.slice(1) ?? null);
  const { start, end } = node.loc;
  const isVariable = node.kind === Kind.VARIABLE_DEFINITION;
  const path = isVariable
    ? findArgumentPath(
        source,
        (use) => use.kind === Kind.VARIABLE && use.name.value === node.variable.name.value,
      )
    : findArgumentPath(
        source,
        ({ kind, loc }) => kind === node.kind && loc?.start === start,
        ({ loc }) => loc !== undefined && loc.start <= start && loc.end >= end,
      );
  const inner = isVariable ? variablePathPattern.exec(message)?.[1] : undefined;
  const field = isVariable || node.kind === Kind.OBJECT ? objectFieldPattern.exec(message)?.[1] : undefined;
  return path && [...path, ...parseInputPath(`${inner ?? ''}.${field ?? ''}`)];
};
