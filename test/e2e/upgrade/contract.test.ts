// What programs written for earlier releases rely on is still there: GraphQL documents, permissions, commands, codes, settings.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import {
  buildSchema,
  type GraphQLSchema,
  Kind,
  parse,
  specifiedRules,
  UniqueOperationNamesRule,
  validate,
} from 'graphql';
import { describe, expect, it } from 'vitest';
import { type Contract, readContract } from '../../fixtures/read-contract.ts';
import { getReleaseFile, releases } from '../../support/releases.ts';

const checkout = fileURLToPath(new URL('../../..', import.meta.url));
const read = (path: string): string => readFileSync(path, 'utf8');
const today = await readContract(checkout);
const schema = buildSchema(read(`${checkout}/schema.graphql`));

/** By field, as their descriptions name them: `key:admin`. */
const permissionsIn = (of: GraphQLSchema): Record<string, readonly string[]> =>
  Object.fromEntries(
    [of.getQueryType(), of.getMutationType(), of.getSubscriptionType()].flatMap((root) =>
      Object.values(root?.getFields() ?? {}).map(({ name, description }) => [
        `${root}.${name}`,
        /Permission: .*/.exec(description ?? '')?.[0].match(/\b[a-z]+:[a-z]+\b/g) ?? [],
      ]),
    ),
  );

describe.each(releases)('what programs for %s rely on', (name) => {
  const then: Contract = JSON.parse(read(getReleaseFile(name, 'contract.json')));

  it('GraphQL documents of its console and command line are valid', () => {
    const document = parse(read(getReleaseFile(name, 'documents.graphql')));
    expect(
      document.definitions.filter(({ kind }) => kind === Kind.OPERATION_DEFINITION).length,
    ).toBeGreaterThan(100);
    // Each of the two has its own query Nodes.
    const rules = specifiedRules.filter((rule) => rule !== UniqueOperationNamesRule);
    expect(validate(schema, document, rules, { maxErrors: 1_000 }).map(String)).toEqual([]);
  });

  it('fields need the same permissions', () => {
    expect(permissionsIn(schema)).toMatchObject(
      permissionsIn(buildSchema(read(getReleaseFile(name, 'schema.graphql')))),
    );
  });

  it('skep has its commands and flags', () => {
    const missing = Object.entries(then.commands).flatMap(([command, flags]) => {
      const now = today.commands[command]?.split(' ');
      if (!now) return [command];
      return flags.split(' ').flatMap((flag) => (now.includes(flag) ? [] : [`${command} ${flag}`]));
    });
    expect(missing).toEqual([]);
  });

  it('exit codes, failure codes and settings are the same', () => {
    expect(today.exitCodes).toMatchObject(then.exitCodes);
    expect(today.failureCodes).toEqual(expect.arrayContaining([...then.failureCodes]));
    expect(today.settings).toMatchObject(then.settings);
  });
});
