// `skep node label`: sets and removes the labels of nodes.

import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { UpdateNodeLabelsDocument } from '../generated/documents.ts';
import { toNodesInput } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { asText, collectText, parseLabel } from '../values.ts';
import { addExpectedOptions, type ExpectedOptions, toExpectedInput } from './expected.ts';

const syntaxHint =
  'Name the nodes, then the labels: skep node label NODE KEY=VALUE. To remove one, use --rm KEY';

export const addNodeLabel = (runtime: CliRuntime, node: Command): void => {
  addSubcommand<ExpectedOptions & { rm?: string[]; replace?: true; prefix?: string }>(
    runtime,
    node,
    'label <node...>',
    {
      summary: 'Add, change or remove labels of nodes',
      isAction: true,
      examples: [
        'node label cloud01 cloud02 zone=b disk=ssd',
        'node label cloud01 --rm disk',
        'node label cloud01 --replace --prefix team. team.name=shop --dry-run',
      ],
    },
    (command) =>
      addExpectedOptions(
        command
          .usage('[options] <node...> [key=value...]')
          .option('--rm <key>', 'remove a label; may be repeated', collectText)
          .option('--replace', 'also remove the labels that you do not name')
          .option('--prefix <prefix>', 'with --replace: only the labels whose keys start with this', asText),
      ),
    async (session, words, options) => {
      const firstLabel = words.findIndex((word) => word.includes('='));
      const names = firstLabel < 0 ? words : words.slice(0, firstLabel);
      const labels = words.slice(names.length);
      const invalid = labels.find((label) => !label.includes('='));
      if (names.length === 0) throw usageError('No node comes before the labels.', syntaxHint);
      if (invalid !== undefined) throw usageError(`'${invalid}' is not KEY=VALUE.`, syntaxHint);
      if (labels.length === 0 && !options.rm && !options.replace)
        throw usageError('Nothing to change.', syntaxHint);
      const input = {
        ...(await toNodesInput(session, names)),
        set: labels.map(parseLabel),
        remove: options.rm,
        replace: options.replace,
        prefix: options.prefix,
        ...toExpectedInput(options),
      };
      return runAction(session, UpdateNodeLabelsDocument, input, options, () => names);
    },
  );
};
