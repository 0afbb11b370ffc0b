// Every field is classified for GET. Before you add one to a list, check that it takes no secret, connects to nothing
// but the agents, and writes nothing. Otherwise extend the rules in server/api/post-only-fields.ts.
import { readFileSync } from 'node:fs';
import { buildSchema, getNamedType, isInputObjectType, isObjectType } from 'graphql';
import { expect, it } from 'vitest';
import { listPostOnlyFields } from '../../../server/api/post-only-fields.ts';
import { schema } from '../../../server/api/schema.ts';

const postOnly = listPostOnlyFields(schema);
const getFields = Object.values(schema.getTypeMap())
  .filter(isObjectType)
  .filter(({ name }) => !/^(__|Mutation$|Subscription$)/.test(name))
  .flatMap((type) => Object.values(type.getFields()).map((field) => ({ type: type.name, field })))
  .filter(({ type, field }) => !postOnly.includes(`${type}.${field.name}`));
const words = (text: string): string[] => text.trim().split(/\s+/).sort();

it('these fields need POST', () => {
  expect(postOnly.toSorted()).toEqual(
    words(`Query.configContent Query.exportStack Query.logs Query.planFleet Query.planFollow Query.planRepository
      Query.planStack Query.scanHostKeys Query.stackRequirements Query.versionContent Query.versionDiff`),
  );
});

it('the README names them', () => {
  const readme = readFileSync(new URL('../../../server/api/README.md', import.meta.url), 'utf8');
  expect(postOnly.filter((path) => !readme.includes(`\`${path.replace('Query.', '')}\``))).toEqual([]);
});

it('these root fields work with GET', () => {
  expect(getFields.flatMap(({ type, field }) => (type === 'Query' ? field.name : [])).sort()).toEqual(
    words(`accounts adoptionReport apiKeys auditHead auditLog backupStatus cluster clusters configs enrolments
      eventCursor gitSources host hosts maintenanceHooks network networks node nodeHistory nodes notificationChannel
      notificationChannels observationGaps operation operationByKey operations outageEvents outages permissions
      problems registryCredentials rejectedAgents remainingAccess removedHosts repositories secrets serverVersion
      service serviceVersions services sessions silences singleFailures stackApprovals stackUsageChart stackVersions
      stacks verifyAudit viewer volumes webhook webhooks whatIf`),
  );
});

it('only these arguments and input fields can put free text into a URL', () => {
  const names = new Set<string>();
  const inputs = new Set(
    getFields.flatMap(({ field }) => field.args.map(({ name, type }) => ({ name, type }))),
  );
  for (const { name, type } of inputs) {
    const namedType = getNamedType(type);
    if (isInputObjectType(namedType))
      for (const field of Object.values(namedType.getFields())) inputs.add(field);
    else if (['String', 'JSON'].includes(namedType.name)) names.add(name);
  }
  // `key` and `value` belong to labels.
  expect([...names].sort()).toEqual(
    words(`action actors after before holder idempotencyKey key labelKeys machines name newValues node outcome
      overriddenChecks reference repository service stack text tokenFingerprints value`),
  );
});

it('a new field needs POST because of its input, without being listed', () => {
  const extended = buildSchema(`
    input Login { user: String }
    input JobFilter { text: String }
    type Job { fetch(url: String): String, name(short: Boolean): String }
    type Query { check(login: Login): String, unlock(password: String): String, jobs(filter: JobFilter): [Job] }
  `);
  expect(listPostOnlyFields(extended).sort()).toEqual(['Job.fetch', 'Query.check', 'Query.unlock']);
});
