// A Vitest reporter that ends the output with a compact list of what failed and why.
import { stripVTControlCharacters } from 'node:util';
import type { Reporter, TestModule } from 'vitest/node';

/** Starts each line. .ci/run collects these lines and repeats them at the end of its output. */
export const failureMark = '✗ ';

const maxLinesPerError = 30;
const maxLineLength = 1_000;
const maxCauses = 3;

type TestError = {
  message?: string;
  diff?: string;
  stacks?: { file: string; line: number }[];
  cause?: unknown;
};

const truncate = (line: string): string =>
  line.length > maxLineLength ? `${line.slice(0, maxLineLength)}…` : line;

/** Anything can be thrown, and so anything can be a cause. */
const toTestError = (value: unknown): TestError =>
  typeof (value as TestError | null)?.message === 'string'
    ? (value as TestError)
    : { message: JSON.stringify(value) };

const formatError = (error: unknown, depth = 0): string[] => {
  const { message = '', diff = '', stacks = [], cause } = toTestError(error);
  return [
    ...[depth === 0 ? message : `Caused by: ${message}`, diff]
      .flatMap((text) => (text === '' ? [] : stripVTControlCharacters(text).split('\n')))
      .slice(0, maxLinesPerError)
      .map(truncate),
    ...stacks
      .map(({ file, line }) => `at ${file}:${line}`)
      .filter((frame) => !frame.includes('node_modules')),
    ...(cause && depth < maxCauses ? formatError(cause, depth + 1) : []),
  ];
};

const printErrors = (title: string, errors: readonly unknown[] = []): void => {
  if (errors.length === 0) return;
  const lines = errors.flatMap((error) => formatError(error));
  for (const line of [title, ...lines.map((text) => `    ${text}`)]) console.log(`${failureMark}${line}`);
};

export const printModuleFailures = (module: TestModule): void => {
  const file = [module.project.name, module.relativeModuleId].filter(Boolean).join(' ');
  printErrors(file, module.errors());
  for (const suite of module.children.allSuites()) printErrors(`${file} > ${suite.fullName}`, suite.errors());
  for (const test of module.children.allTests()) {
    const note = test.diagnostic()?.flaky ? ': passed on a retry' : '';
    printErrors(`${file} > ${test.fullName}${note}`, test.result().errors);
  }
};

export const createFailureReporter = (): Reporter => ({
  onTestRunEnd: (modules, unhandledErrors) => {
    for (const module of modules) printModuleFailures(module);
    printErrors('outside of any test', unhandledErrors);
  },
});
