// What must hold for any input of each parser. This is the program of the thread in which the inputs run.
import assert from 'node:assert/strict';
import { parentPort } from 'node:worker_threads';
import { CommandFailure } from '../../agent/commands/failure.ts';
import { createLogParser } from '../../agent/streams/log-lines.ts';
import { CliError } from '../../cli/complaint.ts';
import { parseTemplate } from '../../cli/template.ts';
import { parseDocument } from '../../server/features/fleet/parse.ts';
import { Failure } from '../../server/platform/failure.ts';
import { parseEnvFile } from '../../stack-file/env-file.ts';
import { readStack } from '../../stack-file/stack.ts';
import { StackFileError } from '../../stack-file/value.ts';
import { replaceVariables } from '../../stack-file/variables.ts';
import { expand, type InputOf, type Target } from './inputs.ts';

export type Verdict = 'accepted' | 'refused';

const variables = new Map(Object.entries({ A: 'a', EMPTY: '', LONG: 'x'.repeat(200) }));
const lookup = (name: string): string | null => variables.get(name) ?? null;

/** The parsers turn caught errors into messages, so a defect can look like a refusal. These are the words of V8. */
const assertOwnMessage = (message: string): void =>
  assert.doesNotMatch(
    message.slice(0, 10_000),
    /Cannot (read|convert|destructure)|is not (a function|iterable)|call stack|Invalid (string|array|count)|in JSON at|argument must be/,
  );

const verdictOf = (parse: () => unknown, isRefusal: (error: Error) => boolean): Verdict => {
  try {
    parse();
    return 'accepted';
  } catch (error) {
    if (!(error instanceof Error) || !isRefusal(error)) throw error;
    assertOwnMessage(error.message);
    return 'refused';
  }
};

const checks: { [Name in Target]: (input: InputOf<Name>) => Verdict } = {
  stackFiles: (texts) => {
    const files = texts.map((text, index) => ({ name: `${index}.yml`, text: expand(text) }));
    const surroundings = { folder: '/', getVariable: lookup, readFile: () => Buffer.from('A=1\n') };
    return verdictOf(
      () => structuredClone(readStack('s', files, surroundings)),
      (error) => error instanceof StackFileError && /^\d\.yml:[1-9]\d*: /.test(error.message),
    );
  },
  fleetDocument: (text) =>
    verdictOf(
      () => structuredClone(parseDocument(expand(text))),
      (error) => error instanceof Failure && error.code === 'BAD_USER_INPUT',
    ),
  envFile: (text) =>
    verdictOf(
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
    problems.forEach(assertOwnMessage);
    return problems.length > 0 ? 'refused' : 'accepted';
  },
  template: (text) =>
    verdictOf(
      // Linux passes no longer argument to a program.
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
    return verdictOf(
      () => assert.ok(parse(cuts) === parse([]), 'the lines do not depend on how the bytes arrive'),
      (error) => error instanceof CommandFailure,
    );
  },
};

parentPort?.on('message', ({ target, input }: { target: Target; input: never }) =>
  parentPort?.postMessage(checks[target](input)),
);
