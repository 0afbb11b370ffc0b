// The committed schema matches the code, and every root field names its permission.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSchema } from 'graphql';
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
