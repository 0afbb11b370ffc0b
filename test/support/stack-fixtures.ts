// The stack files in test/fixtures/stacks, with what docker made of them. SKEP_TEST_STACKS names another folder
// with the same layout.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { readStack, type Stack } from '../../stack-file/stack.ts';

export type StackFixture = {
  name: string;
  folder: string;
  text: string;
  variables: Record<string, string>;
  /** The external objects, which must exist first. */
  needs: { networks?: string[]; secrets?: string[]; configs?: string[] };
  /** Has `refused` if docker refuses the file. */
  expected: any;
};

const readOptional = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');

const readFixture = (name: string, folder: string): StackFixture => ({
  name,
  folder,
  text: readFileSync(join(folder, 'stack.yml'), 'utf8'),
  variables: Object.fromEntries([
    ['HOME', '/home/operator'],
    ...readOptional(join(folder, 'variables.env'))
      .split('\n')
      .filter((line) => line.trim() !== '' && !line.startsWith('#'))
      .map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
  ]),
  needs: JSON.parse(readOptional(join(folder, 'needs.json')) || '{}'),
  expected: JSON.parse(readFileSync(join(folder, 'expected.json'), 'utf8').replaceAll('FOLDER', folder)),
});

const root = resolve(process.env.SKEP_TEST_STACKS ?? 'test/fixtures/stacks');
export const stackFixtures: StackFixture[] = readdirSync(root)
  .filter((name) => existsSync(join(root, name, 'stack.yml')))
  .map((name) => readFixture(name, join(root, name)));
export const acceptedStacks = stackFixtures.filter(({ expected }) => !expected.refused);

export const parseFixture = ({ name, folder, text, variables }: StackFixture): Stack =>
  readStack(name, [{ name: 'stack.yml', text }], {
    folder,
    getVariable: (key) => variables[key] ?? null,
    readFile: (path) => readFileSync(path),
  });
