// `skep fleet`: compares a swarm with its declared state, and applies that state.
import type { Command } from 'commander';
import { quoteForShell } from '../../shared/shell-quote.ts';
import { notFoundError } from '../cli-error.ts';
import { formatTargetName } from '../cli-wording.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import type { FleetStackOptions } from '../fleet-stacks.ts';
import {
  ApplyFleetDocument,
  type ApplyFleetInput,
  ClusterFleetDocument,
  ForgetFleetDocument,
  LastFleetApplyDocument,
  PlanFleetDocument,
} from '../generated/documents.ts';
import { describeFailure } from '../output/format-failure.ts';
import {
  type FleetPlan,
  formatFleet,
  formatFleetPlan,
  formatQuietDifference,
} from '../output/format-fleet.ts';
import { resolveCluster } from '../resolve-names.ts';
import { performAction, runAction } from '../run-action.ts';
import type { Session } from '../session.ts';
import { readDocument } from '../values.ts';
import { addImageOptions, createVariablesOption } from './stack-options.ts';

/** The warnings about differences that an apply leaves. */
const skipCodes = ['HOST_SKIPPED', 'NODE_DOWN'];

const stdinHelp = '- reads standard input';

/** Skep keeps a document only when all of its steps have succeeded. Returns null if no later apply did a part. */
const describePartialApply = async (session: Session, cluster: string): Promise<string | null> => {
  const { operations } = await session.request(LastFleetApplyDocument, { cluster });
  for (const { node } of operations.edges) {
    if (node.state === 'SUCCEEDED') break;
    const done = node.targets.filter(({ state }) => state === 'SUCCEEDED').length;
    const hasStarted = node.targets.some(({ state }) => state === 'FAILED' || state === 'RUNNING');
    if (done > 0 || (hasStarted && node.state !== 'REFUSED'))
      return `${done} of ${node.targets.length} steps are done (skep op show ${quoteForShell(node.id)})`;
  }
  return null;
};

/** A mistyped cluster name plans a new swarm on a host that has one. Only a dry run finds that it would be refused. */
const printRefusal = async (session: Session, input: ApplyFleetInput): Promise<void> => {
  try {
    const { operation } = await performAction(session, ApplyFleetDocument, input, { dryRun: true });
    if (operation.failure && operation.failure.code !== 'FORBIDDEN') session.err(describeFailure(operation));
  } catch (error) {
    // The caller may only be allowed to plan.
    if (Object(error).code !== 'FORBIDDEN') throw error;
  }
};

export const addFleet = (runtime: CliRuntime, program: Command): void => {
  /** Returns undefined for a document without stacks, because older servers do not know this input. */
  const loadStacks = async (session: Session, document: string, file: string, options: FleetStackOptions) => {
    if (!/\bstacks\b/.test(document)) return undefined;
    const { readFleetStacks } = await import('../fleet-stacks.ts');
    return readFleetStacks(session, document, file, options, runtime.env);
  };
  const fleet = addGroup(program, 'fleet', 'Describe a swarm in one document and apply it');

  addSubcommand<FleetStackOptions>(
    runtime,
    fleet,
    'plan <file>',
    {
      summary: `Show how a swarm differs from a fleet document, and the steps to change it; ${stdinHelp}`,
      examples: ['fleet plan fleet.yaml', 'fleet plan - --format json < fleet.yaml'],
    },
    (command) => command.addOption(createVariablesOption()),
    async (session, [file = ''], options) => {
      const document = readDocument(file);
      const stacks = await loadStacks(session, document, file, options);
      const { planFleet: plan }: { planFleet: FleetPlan | null } = await session.request(PlanFleetDocument, {
        document,
        stacks,
      });
      if (!plan)
        throw notFoundError(
          'There is no cluster with the id in the document.',
          'List clusters: skep cluster ls',
        );
      if (session.format === 'json') session.out(JSON.stringify(plan, null, 2));
      else if (session.quiet)
        for (const difference of plan.differences) session.out(formatQuietDifference(difference));
      else session.out(formatFleetPlan(plan));
      if (plan.steps[0]?.mutation === 'initCluster') await printRefusal(session, { document, stacks });
      return plan.inSync ? 'succeeded' : 'differs';
    },
  );

  addSubcommand<FleetStackOptions>(
    runtime,
    fleet,
    'apply <file>',
    {
      summary: `Change a swarm to match a fleet document; ${stdinHelp}`,
      isAction: true,
      examples: ['fleet apply fleet.yaml --dry-run', "fleet apply fleet.yaml --reason 'the new rack'"],
    },
    (command) => addImageOptions(command.addOption(createVariablesOption())),
    async (session, [file = ''], options) => {
      const document = readDocument(file);
      const input = { document, stacks: await loadStacks(session, document, file, options) };
      return runAction(session, ApplyFleetDocument, input, options, ({ targets, warnings }) =>
        targets.length === 0 && !session.quiet
          ? [
              warnings.some(({ code }) => skipCodes.includes(code))
                ? 'Nothing was changed.'
                : 'The swarm already matches the document.',
            ]
          : targets.map(({ name }) => formatTargetName(name, 'applyFleet')),
      );
    },
  );

  addSubcommand(
    runtime,
    fleet,
    'show [cluster]',
    {
      summary: 'Show the applied fleet document and the drift since then; -q prints the document',
      aliases: ['inspect'],
      examples: ['fleet show', 'fleet show shop -q > fleet.yaml'],
    },
    noOptions,
    async (session, [name]) => {
      const { id } = await resolveCluster(session, name);
      const { cluster } = await session.request(ClusterFleetDocument, { cluster: id });
      const partial = await describePartialApply(session, id);
      if (partial && !cluster?.fleet)
        throw notFoundError(
          `A fleet document was applied to ${cluster?.name ?? id} only in part: ${partial}.`,
          'Skep keeps it when all steps have succeeded. Apply it again: skep fleet apply FILE',
        );
      if (partial) session.err(`Warning: A later document was applied only in part: ${partial}`);
      if (!cluster?.fleet)
        throw notFoundError(
          `No fleet document was applied to ${cluster?.name ?? id}.`,
          'Apply one: skep fleet apply FILE',
        );
      if (session.format === 'json') session.out(JSON.stringify(cluster.fleet, null, 2));
      // YAML treats CR, CRLF and LF alike, and carriage returns are never printed to a terminal.
      else if (session.quiet) session.out(cluster.fleet.document.replace(/\r\n?/g, '\n').replace(/\n$/, ''));
      else session.out(formatFleet(cluster.name, cluster.fleet));
      return 'succeeded';
    },
  );

  addSubcommand(
    runtime,
    fleet,
    'forget [cluster]',
    {
      summary: 'Stop checking a cluster for drift; the cluster does not change',
      isAction: true,
      examples: ["fleet forget shop --reason 'it is changed by hand'"],
    },
    noOptions,
    async (session, [ref], options) => {
      const { id, name } = await resolveCluster(session, ref);
      return runAction(session, ForgetFleetDocument, { cluster: id }, options, () => [name]);
    },
  );
};
