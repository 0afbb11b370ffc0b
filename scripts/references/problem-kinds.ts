// Renders the lists of the kinds of problem, and of the known faults of engines.
import { assertEnumType, type GraphQLSchema } from 'graphql';
import { engineFaults, engineFaultsReview } from '../../server/hosts/preflight/engine-faults.ts';
import { escapeText, formatPage, formatTable, type Pages } from './markdown.ts';

const formatRange = ([from, fixedIn]: readonly [string, string]): string =>
  from === '0' ? `before ${fixedIn}` : `from ${from}, fixed in ${fixedIn}`;

export const renderProblemKinds = (schema: GraphQLSchema): Pages => ({
  'problem-kinds.md': formatPage('Kinds of problem', [
    'Each [problem](../server/monitoring.md) has one of these values as its `kind`. The values are stable; expect new ones.',
    formatTable(
      ['kind', 'meaning'],
      assertEnumType(schema.getType('ProblemKind'))
        .getValues()
        .map(({ name, description }) => [`\`${name}\``, escapeText(description ?? '')]),
    ),
    '## Known faults of engines',
    `The note \`ENGINE_FAULTS\` is based on this table. It dates from ${engineFaultsReview.date}, and covers Docker Engine up to ${engineFaultsReview.version}. A distribution may have backported a fix, and a much older engine may predate a fault. Faults of encryption count only while an encrypted network is in use.`,
    formatTable(
      ['fault', 'versions'],
      Object.values(engineFaults).map(({ message, affected, source }) => [
        `[${escapeText(message)}](${source})`,
        affected.map(formatRange).join('; '),
      ]),
    ),
  ]),
});
