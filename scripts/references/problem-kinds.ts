// Renders the list of the kinds of problem.
import { assertEnumType, type GraphQLSchema } from 'graphql';
import { escapeText, formatPage, formatTable, type Pages } from './markdown.ts';

export const renderProblemKinds = (schema: GraphQLSchema): Pages => ({
  'problem-kinds.md': formatPage('Kinds of problem', [
    'Each [problem](../server/monitoring.md) has one of these values as its `kind`. The values are stable; expect new ones.',
    formatTable(
      ['kind', 'meaning'],
      assertEnumType(schema.getType('ProblemKind'))
        .getValues()
        .map(({ name, description }) => [`\`${name}\``, escapeText(description ?? '')]),
    ),
  ]),
});
