// The committed schema matches the code, and every root field names its permission.
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSchema, type GraphQLEnumType, isEnumType, isIntrospectionType } from 'graphql';
import { describe, expect, it } from 'vitest';

const checkout = fileURLToPath(new URL('../../..', import.meta.url));

const run = (program: string, args: readonly string[]): { status: number | null; output: string } => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['--import', 'tsx', join(checkout, program), ...args],
    { cwd: checkout, encoding: 'utf8' },
  );
  return { status, output: stdout + stderr };
};

describe('the printed schemas', () => {
  it('match the code', () => {
    expect(run('server/api/print-schema.ts', ['--check'])).toEqual({ status: 0, output: '' });
  });

  it('name the permission of every root field', () => {
    const schema = buildSchema(readFileSync(join(checkout, 'schema.graphql'), 'utf8'));
    const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
    const silent = roots
      .flatMap((root) => Object.values(root?.getFields() ?? {}))
      .filter(({ description }) => !/Permission: \S/.test(description ?? ''))
      .map(({ name }) => name);
    expect(roots).not.toContain(undefined);
    expect(silent).toEqual([]);
  });

  it('describe every type', () => {
    const schema = buildSchema(readFileSync(join(checkout, 'schema.graphql'), 'utf8'));
    expect(
      Object.values(schema.getTypeMap()).flatMap(({ name, description }) => (description ? [] : name)),
    ).toEqual([]);
  });

  it('have no Node interface, because Node is a swarm node', () => {
    expect(readFileSync(join(checkout, 'schema.graphql'), 'utf8')).not.toMatch(/interface Node/);
  });
});

describe('the enums', () => {
  const readEnums = (path: string): GraphQLEnumType[] =>
    Object.values(buildSchema(readFileSync(join(checkout, path), 'utf8')).getTypeMap())
      .filter(isEnumType)
      .filter((type) => !isIntrospectionType(type));
  const isClosed = ({ description }: GraphQLEnumType): boolean =>
    description?.endsWith('No values will be added.') === true;
  const listValues = (type?: GraphQLEnumType) => type?.getValues().map(({ name }) => name);
  const enums = readEnums('schema.graphql');

  it('say once whether they can grow', () => {
    const unclear = enums.filter(
      ({ description }) => description?.match(/(More values may|No values will) be added\./g)?.length !== 1,
    );
    expect(unclear.map(({ name }) => name)).toEqual([]);
    expect(enums.filter(isClosed).map(({ name }) => name)).toContain('Availability');
  });

  it('have the values of every release, if they are or were closed', () => {
    const folder = 'test/fixtures/releases';
    const released = readdirSync(join(checkout, folder), { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .flatMap(({ name }) => readEnums(`${folder}/${name}/schema.graphql`));
    for (const before of released) {
      const now = enums.find(({ name }) => name === before.name);
      if (isClosed(before) || (now && isClosed(now)))
        expect(listValues(now), before.name).toEqual(listValues(before));
    }
  });
});
