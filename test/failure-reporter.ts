// A Vitest reporter that ends the output with a compact list of what failed and why.
import { stripVTControlCharacters } from 'node:util';
import type { Reporter } from 'vitest/node';

/** Starts each line. .ci/run collects these lines and repeats them at the end of its output. */
export const failureMark = '✗ ';

const maxLinesPerError = 30;

type TestError = { message?: string; diff?: string; stacks?: { file: string; line: number }[] };

const formatError = ({ message = '', diff = '', stacks = [] }: TestError): string[] => [
  ...[message, diff].flatMap((text) => (text === '' ? [] : text.split('\n'))).slice(0, maxLinesPerError),
  ...stacks.map(({ file, line }) => `at ${file}:${line}`).filter((frame) => !frame.includes('node_modules')),
];

const printErrors = (title: string, errors: readonly unknown[] = []): void => {
  if (errors.length === 0) return;
  const lines = (errors as readonly TestError[]).flatMap(formatError);
  for (const line of [title, ...lines.map((text) => `    ${stripVTControlCharacters(text)}`)])
    console.log(`${failureMark}${line}`);
};

export const createFailureReporter = (): Reporter => ({
  onTestRunEnd: (modules, unhandledErrors) => {
    for (const module of modules) {
      const file = [module.project.name, module.relativeModuleId].filter(Boolean).join(' ');
      printErrors(file, module.errors());
      for (const suite of module.children.allSuites())
        printErrors(`${file} > ${suite.fullName}`, suite.errors());
      for (const test of module.children.allTests()) {
        const note = test.diagnostic()?.flaky ? ': passed on a retry' : '';
        printErrors(`${file} > ${test.fullName}${note}`, test.result().errors);
      }
    }
    printErrors('outside of any test', unhandledErrors);
  },
});
