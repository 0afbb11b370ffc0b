// Derives from the schema, for each string of a mutation, inputs that are valid except for the size of that string.
import {
  type GraphQLInputType,
  getNamedType,
  getNullableType,
  isEnumType,
  isInputObjectType,
  isListType,
  isRequiredInputField,
} from 'graphql';

type Input = Record<string, unknown>;
/** `path` has the names of the fields from the input to the string. */
export type StringField = { path: string[]; scalar: string; isInList: boolean };

/** This still fits into the request of every caller. */
export const oversizedLength = 200_000;

const nonStrings: Readonly<Record<string, unknown>> = { Int: 1, Float: 1, Boolean: false };

/** Valid values for the fields that take no plain word. Every address is on this machine. */
const samples: Readonly<Record<string, string>> = {
  url: 'https://127.0.0.1:1/x',
  registry: '127.0.0.1:1',
  content: 'services: {web: {image: x}} #',
  target: '/x',
  folder: '/x',
  hostFolder: '/x',
  workingDirectory: '/x',
  subnet: '10.99.0.0/24',
  constraints: 'node.labels.x==x',
  preferences: 'node.labels.x',
  options: 'x=x',
  capabilitiesAdd: 'X',
};

export const listStringFields = (
  type: GraphQLInputType,
  path: string[] = [],
  isInList = false,
): StringField[] => {
  const named = getNamedType(type);
  const hasList = isInList || isListType(getNullableType(type));
  if (isInputObjectType(named))
    return Object.values(named.getFields()).flatMap((field) =>
      listStringFields(field.type, [...path, field.name], hasList),
    );
  return isEnumType(named) || named.name in nonStrings
    ? []
    : [{ path, scalar: named.name, isInList: hasList }];
};

/** Adds the required fields that `value` lacks. */
export const completeInput = (type: GraphQLInputType, value: unknown, name = ''): unknown => {
  const nullable = getNullableType(type);
  if (isListType(nullable)) return value ?? [completeInput(nullable.ofType, undefined, name)];
  if (isEnumType(nullable)) return value ?? nullable.getValues()[0]?.name;
  if (!isInputObjectType(nullable)) return value ?? nonStrings[nullable.name] ?? samples[name] ?? 'x';
  const input = { ...(value as Input | undefined) };
  for (const field of Object.values(nullable.getFields()).filter(isRequiredInputField))
    input[field.name] = completeInput(field.type, input[field.name], field.name);
  return input;
};

/** `items` is the length of the innermost list on the path. Its strings differ from each other. */
export type Size = { length: number; items: number };

/** Returns a copy of `value` with a string of this size at `path`. */
export const withString = (
  type: GraphQLInputType,
  value: unknown,
  {
    path,
    name = '',
    size,
    index = 0,
  }: { path: readonly string[]; name?: string; size: Size; index?: number },
): unknown => {
  const nullable = getNullableType(type);
  if (isListType(nullable)) {
    const hasInnerList = listStringFields(nullable.ofType).some(
      (field) => field.isInList && field.path.join() === path.join(),
    );
    return Array.from({ length: hasInnerList ? 1 : size.items }, (_, item) =>
      withString(nullable.ofType, (value as unknown[] | undefined)?.[0], { path, name, size, index: item }),
    );
  }
  const [fieldName = '', ...rest] = path;
  const field = isInputObjectType(nullable) ? nullable.getFields()[fieldName] : undefined;
  if (field) {
    const input = completeInput(type, value) as Input;
    const options = { path: rest, name: fieldName, size, index };
    return { ...input, [fieldName]: withString(field.type, input[fieldName], options) };
  }
  const text = `${samples[name] ?? 'x'}${size.items > 1 ? index : ''}`.padEnd(size.length, 'x');
  return nullable.name === 'JSON' ? { Name: 'x', Labels: { large: text } } : text;
};
