// `skep node promote` and `skep node demote`

import type { Command } from 'commander';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { DemoteNodesDocument, PromoteNodesDocument } from '../generated/documents.ts';
import { hasWarning } from '../output/format-operation.ts';
import { toNodesInput } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { addExpectedOptions, type ExpectedOptions, toExpectedInput } from './expected.ts';

export const addNodeRoles = (runtime: CliRuntime, node: Command): void => {
  addSubcommand<ExpectedOptions>(
    runtime,
    node,
    'promote <node...>',
    {
      summary: 'Promote nodes to manager',
      isAction: true,
      examples: ['node promote cloud02 cloud03', "node promote cloud02 --reason 'one manager more'"],
    },
    addExpectedOptions,
    async (session, names, options) =>
      runAction(
        session,
        PromoteNodesDocument,
        { ...(await toNodesInput(session, names)), ...toExpectedInput(options) },
        options,
        (operation) =>
          operation.targets.map(({ name, id }) =>
            hasWarning(operation, 'ALREADY_MANAGER', id)
              ? `Node ${name} is already a manager.`
              : `Node ${name} promoted to a manager in the swarm.`,
          ),
      ),
  );

  addSubcommand<ExpectedOptions>(
    runtime,
    node,
    'demote <node...>',
    {
      summary: 'Demote managers to worker',
      isAction: true,
      examples: [
        'node demote cloud02 --dry-run',
        "node demote cloud02 cloud03 --override no-fault-tolerance --reason 'one manager is enough'",
      ],
    },
    addExpectedOptions,
    async (session, names, options) =>
      runAction(
        session,
        DemoteNodesDocument,
        { ...(await toNodesInput(session, names)), ...toExpectedInput(options) },
        options,
        (operation) =>
          operation.targets.map(({ name, id }) =>
            hasWarning(operation, 'ALREADY_WORKER', id)
              ? `Node ${name} is already a worker.`
              : `Manager ${name} demoted in the swarm.`,
          ),
      ),
  );
};
