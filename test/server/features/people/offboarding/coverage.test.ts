// Every table that stores who created its rows is part of what a user or key leaves behind.
import { readFileSync } from 'node:fs';
import { buildSchema, type GraphQLEnumType, type GraphQLObjectType } from 'graphql';
import { expect, it } from 'vitest';

/** The kinds as which a row is listed. offboarding.slow.test.ts and git's follow-access.slow.test.ts create each. */
const kindsByColumn: Record<string, string[]> = {
  'ApiKey.createdById': ['API_KEY'],
  'Account.createdById': ['ACCOUNT'],
  'Account.invitationIssuerJson': ['INVITATION'],
  'Enrolment.createdById': ['ENROLMENT', 'HOST'],
  'Webhook.createdById': ['WEBHOOK', 'NOTIFICATION_CHANNEL'],
  'Repository.createdById': ['REPOSITORY'],
  'GitSource.followedBy': ['GIT_SOURCE'],
  'Approval.approvedBy': ['APPROVAL'],
  'Silence.createdBy': ['SILENCE'],
};
/** Only the audit log says who revealed a secret. */
const revealedKinds = ['JOIN_TOKEN', 'UNLOCK_KEY'];
/** This column names a host. */
const otherColumns = ['FormerHost.replacedById'];

const schema = buildSchema(readFileSync('schema.graphql', 'utf8'));
const columns = [
  ...readFileSync('prisma/schema.prisma', 'utf8').matchAll(/^model (\w+) \{\n(.*?)^\}/gms),
].flatMap(([, model, body = '']) =>
  [...body.matchAll(/^ +(\w+) /gm)].map(([, column]) => `${model}.${column}`),
);

it('lists the rows of every table that has a creator', () => {
  const creatorColumns = columns.filter((column) => /By(Id|Json)?$|IssuerJson$|\.creator/.test(column));
  expect(creatorColumns.sort()).toEqual([...Object.keys(kindsByColumn), ...otherColumns].sort());
  const kinds = (schema.getType('RemainingAccessKind') as GraphQLEnumType)
    .getValues()
    .map(({ name }) => name);
  expect(kinds.sort()).toEqual([...Object.values(kindsByColumn).flat(), ...revealedKinds].sort());
});

it('shows the creator of each of them in the API', () => {
  for (const type of columns.flatMap((column) => /^(\w+)\.createdById$/.exec(column)?.[1] ?? []))
    expect((schema.getType(type) as GraphQLObjectType).getFields(), type).toHaveProperty('createdBy');
});
