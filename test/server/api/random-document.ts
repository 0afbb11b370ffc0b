// Generates random documents from the schema. Most are valid, but some contain invalid values.
import * as fc from 'fast-check';
import {
  type GraphQLField,
  type GraphQLInputType,
  type GraphQLObjectType,
  type GraphQLSchema,
  getNamedType,
  isCompositeType,
  isEnumType,
  isInputObjectType,
  isListType,
  isNonNullType,
  isObjectType,
  isRequiredArgument,
  isRequiredInputField,
  isUnionType,
} from 'graphql';

const texts = fc.oneof(
  fc.string({ unit: 'grapheme', maxLength: 20 }),
  fc.constantFrom(
    '',
    'none',
    '*',
    '__proto__',
    'constructor',
    "'; DROP TABLE ApiKey; --",
    '%_',
    '../../etc/passwd',
    '\u0000',
    '‮',
    'x'.repeat(5_000),
  ),
);
const numbers = fc.constantFrom(
  -2_147_483_648,
  -1,
  0,
  1,
  2,
  50,
  100,
  101,
  1_000,
  1_001,
  2_147_483_647,
  2_147_483_648,
  1.5,
);
const timestamps = fc.constantFrom(
  '2026-01-01T00:00:00Z',
  '2027-06-01T00:00:00Z',
  'soon',
  '',
  '+275760-09-13T00:00:00.001Z',
);
const toStringLiteral = (text: string): string => JSON.stringify(text);

const isOneIn = (g: fc.GeneratorValue, odds: number): boolean => g(fc.integer, { min: 1, max: odds }) === 1;
const pick = <T>(g: fc.GeneratorValue, items: readonly T[]): T => {
  const found = items[g(fc.nat, { max: items.length - 1 })];
  if (found === undefined) throw new Error('nothing to pick from');
  return found;
};

const randomLiteral = (g: fc.GeneratorValue, type: GraphQLInputType, depth: number): string => {
  if (isNonNullType(type)) return randomLiteral(g, type.ofType, depth);
  if (isOneIn(g, 40)) return 'null';
  if (isListType(type))
    return `[${Array.from({ length: g(fc.nat, { max: 3 }) }, () => randomLiteral(g, type.ofType, depth)).join(', ')}]`;
  if (isEnumType(type)) return isOneIn(g, 30) ? 'NOTHING' : pick(g, type.getValues()).name;
  if (isInputObjectType(type)) {
    const fields = Object.values(type.getFields()).filter(
      (field) => isRequiredInputField(field) || (depth < 4 && isOneIn(g, 3)),
    );
    return `{ ${fields.map(({ name, type: fieldType }) => `${name}: ${randomLiteral(g, fieldType, depth + 1)}`).join(', ')} }`;
  }
  if (type.name === 'Int' || type.name === 'Float') return String(g(() => numbers));
  if (type.name === 'Boolean') return isOneIn(g, 2) ? 'true' : 'false';
  if (type.name === 'DateTime') return toStringLiteral(g(() => timestamps));
  return toStringLiteral(g(() => texts));
};

/** `waitSeconds` is always 0, so that a mutation never waits for a random time. */
const randomArgument = (g: fc.GeneratorValue, type: GraphQLInputType): string =>
  randomLiteral(g, type, 0).replace(/waitSeconds: (?:[^,}]|\}(?=\S))*/g, 'waitSeconds: 0');

const randomField = (g: fc.GeneratorValue, field: GraphQLField<unknown, unknown>, depth: number): string => {
  const chosenArgs = field.args.filter((arg) => isRequiredArgument(arg) || isOneIn(g, 3));
  const args = chosenArgs.map(({ name, type }) => `${name}: ${randomArgument(g, type)}`).join(', ');
  const type = getNamedType(field.type);
  const subselection =
    isCompositeType(type) && !isUnionType(type)
      ? ` { ${randomSelection(g, type as GraphQLObjectType, depth + 1)} }`
      : '';
  return `${field.name}${args === '' ? '' : `(${args})`}${subselection}`;
};

const randomSelection = (g: fc.GeneratorValue, type: GraphQLObjectType, depth: number): string => {
  const all = Object.values(type.getFields());
  const fields = depth < 6 ? all : all.filter((field) => !isCompositeType(getNamedType(field.type)));
  if (fields.length === 0) return '__typename';
  const chosen = fields.filter(() => isOneIn(g, Math.max(1, Math.ceil(fields.length / 3)))).slice(0, 6);
  return (chosen.length === 0 ? [pick(g, fields)] : chosen)
    .map((field) => randomField(g, field, depth))
    .join(' ');
};

export type RandomDocument = { kind: 'query' | 'mutation' | 'subscription'; query: string };

export const randomDocument = (
  schema: GraphQLSchema,
  g: fc.GeneratorValue,
  kinds: readonly RandomDocument['kind'][],
): RandomDocument => {
  const kind = pick(g, kinds);
  const root = {
    query: schema.getQueryType(),
    mutation: schema.getMutationType(),
    subscription: schema.getSubscriptionType(),
  }[kind];
  if (!isObjectType(root)) throw new Error(`no ${kind}`);
  const fields = Object.values(root.getFields());
  const selection = kind === 'query' ? randomSelection(g, root, 0) : randomField(g, pick(g, fields), 0);
  return { kind, query: `${kind} { ${selection} }` };
};
