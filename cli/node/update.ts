// `skep node update`

import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import {
  type Availability,
  DemoteNodesDocument,
  type NodeRole,
  type OperationFieldsFragment,
  PromoteNodesDocument,
  SetNodeAvailabilityDocument,
  UpdateNodeLabelsDocument,
} from '../generated/documents.ts';
import { toNodesInput } from '../resolve-names.ts';
import { type ActionResult, performAction, reportResult, reportUnchanged } from '../run-action.ts';
import { runInSequence } from '../run-sequence.ts';
import { collect, collectText, parseEnum, parseLabel } from '../values.ts';
import { addExpectedOptions, type ExpectedOptions, toExpectedInput } from './expected.ts';

export const addNodeUpdate = (runtime: CliRuntime, node: Command): void => {
  addSubcommand<
    ExpectedOptions & {
      availability?: Availability;
      labelAdd?: { key: string; value: string }[];
      labelRm?: string[];
      role?: NodeRole;
    }
  >(
    runtime,
    node,
    'update <node...>',
    {
      summary: 'Update the availability, labels or role of nodes',
      isAction: true,
      examples: [
        'node update --availability Drain cloud02',
        'node update --label-add ssd --label-add zone=b cloud01',
      ],
    },
    (command) =>
      addExpectedOptions(
        command
          .option(
            '--availability <word>',
            'availability: active, pause or drain',
            parseEnum('ACTIVE', 'PAUSE', 'DRAIN'),
          )
          .option('--label-add <key[=value]>', 'add or update a label', collect(parseLabel))
          .option('--label-rm <key>', 'remove a label', collectText)
          .option('--role <role>', 'role: worker or manager', parseEnum('WORKER', 'MANAGER')),
      ),
    async (session, names, options) => {
      const { availability, labelAdd, labelRm, role } = options;
      if (!availability && !labelAdd && !labelRm && !role)
        throw usageError('Nothing to change.', 'Use --availability, --label-add, --label-rm or --role');
      const input = await toNodesInput(session, names);
      // A later change must not expect a value that an earlier one of this command has replaced.
      const afterLabels =
        labelAdd || labelRm ? { ...options, ifLabel: undefined, ifNoLabel: undefined } : options;
      const afterAvailability = availability ? { ...afterLabels, ifAvailability: undefined } : afterLabels;
      const roleInput = { ...input, ...toExpectedInput(afterAvailability) };
      const changes: (() => Promise<ActionResult<unknown>>)[] = [];
      if (labelAdd || labelRm)
        changes.push(() =>
          performAction(
            session,
            UpdateNodeLabelsDocument,
            { ...input, ...toExpectedInput(options), set: labelAdd, remove: labelRm },
            options,
          ),
        );
      if (availability)
        changes.push(() =>
          performAction(
            session,
            SetNodeAvailabilityDocument,
            { ...input, ...toExpectedInput(afterLabels), availability },
            options,
          ),
        );
      if (role === 'MANAGER')
        changes.push(() => performAction(session, PromoteNodesDocument, roleInput, options));
      if (role === 'WORKER')
        changes.push(() => performAction(session, DemoteNodesDocument, roleInput, options));
      const operations: OperationFieldsFragment[] = [];
      const actions = changes.map((perform) => async () => {
        const result = await perform();
        operations.push(result.operation);
        // A person gets the summary of each change, and a script the names, once.
        return reportResult(session, result, () => (session.isPretty.out ? names : []));
      });
      const status = await runInSequence(session, options, actions);
      if (status === 'succeeded' && !options.dryRun && session.format === 'table' && !session.isPretty.out)
        for (const name of names) session.out(name);
      reportUnchanged(session, operations);
      return status;
    },
  );
};
