// The invariants of each parser for any input. This is the entry point of the worker thread that runs the
// inputs.
import assert from 'node:assert/strict';
import { parentPort } from 'node:worker_threads';
import { CommandFailure } from '../../agent/commands/failure.ts';
import { createLogParser } from '../../agent/streams/log-lines.ts';
import { CliError } from '../../cli/cli-error.ts';
import { parseTemplate } from '../../cli/output/template.ts';
import { parseDocument } from '../../server/features/machines/fleet/parse.ts';
import { Failure } from '../../server/platform/failure.ts';
import { parseEnvFile } from '../../stack-file/env-file.ts';
import { readStack } from '../../stack-file/stack.ts';
import { StackFileError } from '../../stack-file/value.ts';
import { replaceVariables } from '../../stack-file/variables.ts';
import { expand, type FuzzTarget, type InputOf } from './inputs.ts';

export type ParseOutcome = 'accepted' | 'refused';

const variables = new Map(Object.entries({ A: 'a', EMPTY: '', LONG: 'x'.repeat(200) }));
const lookup = (name: string): string | null => variables.get(name) ?? null;

/**
 * The parsers turn caught errors into messages, so a defect can look like a refusal. The pattern matches V8's
 * error messages.
 */
const assertNotRuntimeError = (message: string): void =>
  assert.doesNotMatch(
    message.slice(0, 10_000),
    /Cannot (read|convert|destructure)|is not (a function|iterable)|call stack|Invalid (string|array|count)|in JSON at|argument must be/,
  );

const classifyParse = (parse: () => unknown, isRefusal: (error: Error) => boolean): ParseOutcome => {
  try {
    parse();
    return 'accepted';
  } catch (error) {
    if (!(error instanceof Error) || !isRefusal(error)) throw error;
    assertNotRuntimeError(error.message);
    return 'refused';
  }
};

const checks: { [Name in FuzzTarget]: (input: InputOf<Name>) => ParseOutcome } = {
  stackFiles: (texts) => {
    const files = texts.map((text, index) => ({ name: `${index}.yml`, text: expand(text) }));
    const environment = { folder: '/', getVariable: lookup, readFile: () => Buffer.from('A=1\n') };
    return classifyParse(
      () => structuredClone(readStack('s', files, environment)),
      (error) => error instanceof StackFileError && /^\d\.yml:[1-9]\d*: /.test(error.message),
    );
  },
  fleetDocument: (text) =>
    classifyParse(
      () => structuredClone(parseDocument(expand(text))),
      (error) => error instanceof Failure && error.code === 'BAD_USER_INPUT',
    ),
  envFile: (text) =>
    classifyParse(
      () => {
        for (const [name, value] of parseEnvFile(Buffer.from(expand(text)), lookup).variables)
          assert.ok(/^[^ \t\n=]+$/.test(name) && !value.includes('\n'));
      },
      (error) => /^line \d+/.test(error.message),
    ),
  variables: (fragments) => {
    const text = expand(fragments);
    const problems: string[] = [];
    const replace = (value: string) =>
      replaceVariables(
        value,
        ['x-a'],
        lookup,
        (_, message) => void problems.push(message),
        () => undefined,
      );
    assert.ok(replace(text.split('$').join('$$')) === text && problems.length === 0, '$$ escapes every $');
    replace(text);
    problems.forEach(assertNotRuntimeError);
    return problems.length > 0 ? 'refused' : 'accepted';
  },
  template: (text) =>
    classifyParse(
      // This is the maximum length of a program argument on Linux.
      () =>
        parseTemplate(expand(text).slice(0, 131_072))({
          Name: 'web',
          List: [{ Name: 'a' }],
          Map: { a: null },
        }),
      (error) => error instanceof CliError,
    ),
  logFrames: ({ frames, cuts, ...options }) => {
    const bytes = Buffer.concat(
      frames.flatMap(({ stream, length, text }) => {
        const [header, payload] = [Buffer.alloc(8), Buffer.from(expand(text))];
        header.writeUInt8(stream, 0);
        header.writeUInt32BE(length ?? payload.length, 4);
        return options.isTerminal ? [payload] : [header, payload];
      }),
    );
    const parse = (sizes: readonly number[]): string => {
      const parser = createLogParser(options);
      let offset = 0;
      const lines = [...sizes, bytes.length].flatMap((size) => {
        offset += size;
        return parser.take(bytes.subarray(offset - size, offset));
      });
      return JSON.stringify([...lines, ...parser.rest()]);
    };
    return classifyParse(
      () => assert.ok(parse(cuts) === parse([]), 'the lines do not depend on how the bytes arrive'),
      (error) => error instanceof CommandFailure,
    );
  },
};

parentPort?.on('message', ({ target, input }: { target: FuzzTarget; input: never }) =>
  parentPort?.postMessage(checks[target](input)),
);
