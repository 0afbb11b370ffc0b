// Renders the reference of the GraphQL API, with one page for each subject.
import {
  type GraphQLArgument,
  type GraphQLEnumValue,
  type GraphQLField,
  type GraphQLInputField,
  type GraphQLNamedType,
  type GraphQLSchema,
  type GraphQLType,
  getNamedType,
  isEnumType,
  isInputObjectType,
  isScalarType,
  isUnionType,
  print,
} from 'graphql';
import { type ApiSubject, groupRootFields, mapTypesToSubjects, type RootField } from './api-subjects.ts';
import { escapeText, formatPage, formatTable, joinBlocks, type Pages } from './markdown.ts';

type Field = GraphQLField<unknown, unknown>;
type InputValue = GraphQLArgument | GraphQLInputField;
type LinkType = (type: GraphQLType) => string;

/** The input of a mutation has these fields, which docs/api/basics.md explains once. */
const commonInputFields = ['dryRun', 'idempotencyKey', 'override', 'reason', 'waitSeconds'];

const describe = ({ description, deprecationReason }: Field | InputValue | GraphQLEnumValue): string =>
  [deprecationReason && `**Deprecated:** ${escapeText(deprecationReason)}`, escapeText(description ?? '')]
    .filter(Boolean)
    .join(' ');

const describeInput = (input: InputValue): string => {
  const value = input.default?.literal;
  return `${describe(input)}${value ? ` Default: \`${print(value)}\`.` : ''}`.trim();
};

const formatInputs = (header: string, inputs: readonly InputValue[], linkType: LinkType): string =>
  formatTable(
    [header, 'type', 'meaning'],
    inputs.map((input) => [`\`${input.name}\``, linkType(input.type), describeInput(input)]),
  );

const describeWithArguments = (field: Field, linkType: LinkType): string =>
  [
    describe(field),
    ...field.args.map((argument) =>
      `Argument \`${argument.name}\`: ${linkType(argument.type)}. ${describeInput(argument)}`.trim(),
    ),
  ]
    .filter(Boolean)
    .join('<br>');

const formatRootField = ({ operation, field }: RootField, linkType: LinkType): string =>
  joinBlocks([
    `### ${operation} ${field.name}`,
    describe(field),
    formatInputs('argument', field.args, linkType),
    `Returns ${linkType(field.type)}.`,
  ]);

const formatMembers = (type: GraphQLNamedType, linkType: LinkType): string => {
  if (isScalarType(type)) return '';
  if (isUnionType(type)) return `One of ${type.getTypes().map(linkType).join(', ')}.`;
  if (isEnumType(type))
    return formatTable(
      ['value', 'meaning'],
      type.getValues().map((value) => [`\`${value.name}\``, describe(value)]),
    );
  if (!isInputObjectType(type))
    return formatTable(
      ['field', 'type', 'meaning'],
      Object.values(type.getFields()).map((field) => [
        `\`${field.name}\``,
        linkType(field.type),
        describeWithArguments(field, linkType),
      ]),
    );
  const fields = type.getFields();
  const isMutationInput = commonInputFields.every((name) => name in fields);
  const listed = Object.values(fields).filter(
    ({ name }) => !isMutationInput || !commonInputFields.includes(name),
  );
  return joinBlocks([
    formatInputs('field', listed, linkType),
    isMutationInput ? 'It has the [inputs of every mutation](../../api/basics.md#mutations).' : '',
  ]);
};

const formatType = (type: GraphQLNamedType, linkType: LinkType): string =>
  joinBlocks([`### type ${type.name}`, escapeText(type.description ?? ''), formatMembers(type, linkType)]);

const sectionTitles = { query: 'Queries', mutation: 'Mutations', subscription: 'Subscriptions' };

const formatSection = (title: string, blocks: readonly string[]): string =>
  blocks.length === 0 ? '' : joinBlocks([`## ${title}`, ...blocks]);

const formatIndexEntry = ({ file, title }: ApiSubject, fields: readonly RootField[]): string =>
  joinBlocks([
    `## [${title}](api/${file})`,
    ...Object.entries(sectionTitles).map(([operation, sectionTitle]) => {
      const links = fields
        .filter((root) => root.operation === operation)
        .map(({ field: { name } }) => `[${name}](api/${file}#${operation}-${name.toLowerCase()})`);
      return links.length === 0 ? '' : `${sectionTitle}: ${links.join(', ')}`;
    }),
  ]);

export const renderApiReference = (schema: GraphQLSchema): Pages => {
  const subjectByType = mapTypesToSubjects(schema);
  const linkType: LinkType = (type) => {
    const named = getNamedType(type);
    const subject = subjectByType.get(named);
    return subject ? `[\`${type}\`](${subject.file}#type-${named.name.toLowerCase()})` : `\`${type}\``;
  };
  const renderSubject = (subject: ApiSubject, fields: readonly RootField[]): string => {
    const types = Object.values(schema.getTypeMap()).filter((type) => subjectByType.get(type) === subject);
    return formatPage(`API: ${subject.title}`, [
      ...Object.entries(sectionTitles).map(([operation, title]) =>
        formatSection(
          title,
          fields
            .filter((root) => root.operation === operation)
            .map((root) => formatRootField(root, linkType)),
        ),
      ),
      formatSection(
        'Types',
        types.map((type) => formatType(type, linkType)),
      ),
    ]);
  };
  const groups = [...groupRootFields(schema)];
  return {
    'api.md': formatPage('API reference', [
      'Every query, mutation and subscription, by subject. [GraphQL API basics](../api/basics.md) shows how to call them.',
      ...groups.map(([subject, fields]) => formatIndexEntry(subject, fields)),
    ]),
    ...Object.fromEntries(
      groups.map(([subject, fields]) => [`api/${subject.file}`, renderSubject(subject, fields)]),
    ),
  };
};
