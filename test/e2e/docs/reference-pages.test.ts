// docs/reference/ describes the schema, commands, settings and codes. `npm run docs` writes it.
import { readdirSync, readFileSync } from 'node:fs';
import { buildSchema, isIntrospectionType, isSpecifiedScalarType } from 'graphql';
import { expect, it } from 'vitest';
import { createProgram } from '../../../cli/program.ts';
import { renderApiReference } from '../../../scripts/references/api.ts';
import { renderCodes } from '../../../scripts/references/codes.ts';
import {
  renderCommandReference,
  renderServerCommandReference,
} from '../../../scripts/references/commands.ts';
import { renderPermissions } from '../../../scripts/references/permissions.ts';
import { renderProblemKinds } from '../../../scripts/references/problem-kinds.ts';
import { renderSettings } from '../../../scripts/references/settings.ts';
import { createProgram as createServerProgram } from '../../../server/commands.ts';

const schema = buildSchema(readFileSync(new URL('../../../schema.graphql', import.meta.url), 'utf8'));
const program = await createProgram({
  exit: { status: 'succeeded' },
  signal: new AbortController().signal,
  env: {},
});
const pages = {
  ...renderApiReference(schema),
  ...renderCommandReference(program),
  ...renderServerCommandReference(createServerProgram('')),
  ...renderProblemKinds(schema),
  ...renderCodes(),
  ...renderPermissions(),
  ...renderSettings(),
};
const writtenByHand = ['limits.md', 'metrics.md', 'stack-files.md'];

it.each(Object.entries(pages))(
  'docs/reference/%s is up to date; otherwise run: npm run docs',
  async (path, text) => {
    await expect(text).toMatchFileSnapshot(`../../../docs/reference/${path}`);
  },
);

it('docs/reference/ has no page of a removed subject or command', () => {
  const files = readdirSync(new URL('../../../docs/reference', import.meta.url), {
    recursive: true,
    encoding: 'utf8',
  });
  expect(files.filter((path) => path.endsWith('.md') && !(path in pages)).sort()).toEqual(writtenByHand);
});

it('describes every type of the schema once', () => {
  const described = [
    ...Object.values(pages)
      .join('')
      .matchAll(/^### type (\w+)$/gm),
  ].map(([, name]) => name);
  const types = Object.values(schema.getTypeMap())
    .filter((type) => !isIntrospectionType(type) && !isSpecifiedScalarType(type))
    .map(({ name }) => name);
  expect([...described, 'Query', 'Mutation', 'Subscription'].sort()).toEqual(types.sort());
});

it('shows the options and examples of a command', () => {
  expect(pages['commands/node.md']).toMatch(
    /## skep node update\n[^#]*\n {2}skep node update .*[^#]*\| `--label-add /,
  );
});
