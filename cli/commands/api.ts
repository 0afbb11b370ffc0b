// `skep api`: sends a GraphQL document with the key and the certificate of the context.
import type { Command } from 'commander';
import { isObject } from '../../shared/json.ts';
import { usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { parseJson } from '../parse-json.ts';
import { collectText, readDocument } from '../values.ts';

type ApiOptions = {
  rawField?: string[];
  field?: string[];
  variables?: string;
  operationName?: string;
  wait?: number | false;
  cluster?: string;
  on?: string;
};

/** `@FILE` is the content of a file, and `-` or `@-` is standard input. */
const readArgument = (text: string): string => {
  if (text === '-') return readDocument(text);
  return text.startsWith('@') ? readDocument(text.slice(1)) : text;
};

const splitField = (text: string): [name: string, value: string] => {
  const [, name, value] = /^\$?([_a-z]\w*)=(.*)$/is.exec(text) ?? [];
  if (name === undefined || value === undefined)
    throw usageError(
      'A variable must have the form name=value.',
      `Pass lists and objects as JSON: -F 'nodes=["web-1"]'`,
    );
  return [name, value];
};

/** A file stays text, as a stack file must. */
const parseTypedValue = (name: string, text: string): unknown => {
  if (text.startsWith('@')) return readArgument(text);
  if (/^\s*[[{]/.test(text)) return parseJson(text, `The value of ${name}`, 'Pass text with -f');
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
};

const parseVariables = (argument: string): Record<string, unknown> => {
  const path = argument === '-' || argument.startsWith('@') ? argument.replace(/^@/, '') : null;
  const source = path === '-' ? 'Standard input' : (path ?? '--variables');
  const mayBePath = path === null && !/^\s*[[{]/.test(argument);
  const hint = mayBePath ? 'To read a file, use: --variables @FILE' : null;
  const value = parseJson(readArgument(argument), source, hint);
  if (isObject(value)) return value;
  throw usageError(`${source} is not a JSON object.`, 'Example: {"node": "web-1"}');
};

const readVariables = ({ variables, rawField = [], field = [] }: ApiOptions): Record<string, unknown> => {
  const base = variables === undefined ? {} : parseVariables(variables);
  return {
    ...base,
    ...Object.fromEntries(rawField.map(splitField)),
    ...Object.fromEntries(field.map(splitField).map(([name, value]) => [name, parseTypedValue(name, value)])),
  };
};

export const addApi = (runtime: CliRuntime, program: Command): void => {
  addSubcommand<ApiOptions>(
    runtime,
    program,
    'api [document]',
    {
      summary: 'Send a GraphQL document (text, @FILE or -), and print the response as JSON',
      examples: [
        "api '{ nodes { edges { node { hostname health { state } } } } }'",
        "api 'mutation ($node: NodeRef!) { drainNodes(input: { nodes: [$node] }) { summary } }' -f node=web-2",
        "api 'subscription { nodeChanged { kind node { hostname } } }'",
        'api @label.graphql --variables @labels.json',
      ],
    },
    (command) =>
      command
        .option('-f, --raw-field <name=text>', 'variable with a text; may be repeated', collectText)
        .option(
          '-F, --field <name=value>',
          'variable with JSON, or with the text of @FILE; may be repeated',
          collectText,
        )
        .option('--variables <json>', 'variables as a JSON object, @FILE or -')
        .option('--operation-name <name>', 'the operation to run, if the document has several')
        .option('--no-wait', 'return after waitSeconds, even if the operation continues (exit code 4)'),
    async (session, [argument], options) => {
      if (options.cluster !== undefined || options.on !== undefined)
        throw usageError(
          'skep api sends the document as it is.',
          'Name the cluster or the host in the document',
        );
      const variables = readVariables(options);
      // `gh api graphql -f query=…` has the document in a field.
      const isInField = argument === undefined || argument === 'graphql';
      const text = isInField ? variables.query : readArgument(argument);
      if (isInField) delete variables.query;
      if (typeof text !== 'string')
        throw usageError(
          'No document given.',
          "Pass it as text, as @FILE or as -: skep api '{ viewer { name } }'",
        );
      // Imported lazily, because the other commands need no GraphQL parser.
      const { sendDocument } = await import('../send-document.ts');
      const { operationName, wait } = options;
      return sendDocument(session, { text, variables, operationName, waits: wait !== false });
    },
  );
};
