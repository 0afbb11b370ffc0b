// `skep cluster rebuild`, for a cluster whose managers are all lost.
import { type Command, Option } from 'commander';
import { toSingleLine } from '../../shared/printable.ts';
import { CliError, notFoundError, usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { RebuildClusterDocument, StepsAfterRebuildDocument } from '../generated/documents.ts';
import { formatSteps } from '../output/format-recovery.ts';
import { printWarnings } from '../output/warnings.ts';
import { resolveCluster } from '../resolve-names.ts';
import { performAction, reportResult } from '../run-action.ts';
import type { Session } from '../session.ts';
import { collect, collectText, parseLabel } from '../values.ts';
import { readValue } from './secrets-and-configs.ts';

type Pair = { key: string; value: string };
type RebuildOptions = { into?: string; confirm?: string } & Partial<
  Record<'poweredOff' | 'startEmpty' | 'skip', string[]> & Record<'secret' | 'config' | 'place', Pair[]>
>;

const createPairOption = (flag: string, form: string, description: string) =>
  new Option(`${flag} <${form.toLowerCase()}>`, description).argParser(
    collect((text): Pair => {
      const pair = parseLabel(text);
      if (pair.key === '' || pair.value === '') throw usageError(`${flag} needs ${form}.`);
      return pair;
    }),
  );

const splitNames = (values: readonly string[] = []): string[] =>
  values.flatMap((value) => value.split(',')).filter((name) => name.trim() !== '');

/** A finished rebuild has renamed its target, so the same command no longer finds it. */
const resolveTarget = async (session: Session, into?: string, lost?: string): Promise<string> => {
  try {
    return (await resolveCluster(session, into)).id;
  } catch (error) {
    if (!(error instanceof CliError) || error.code !== 'NOT_FOUND') throw error;
    throw notFoundError(
      error.message,
      `If the rebuild has finished, ${into} is now named ${lost}. See what is left to do: skep problems\n${error.hint}`,
    );
  }
};

/** The rebuild has succeeded, so a failure of this request must not change the exit code. */
const printRemainingSteps = async (session: Session, id: string): Promise<void> => {
  const response = await session.request(StepsAfterRebuildDocument, { id }).catch(() => null);
  // A server of 0.3.0 has no such steps.
  const steps = response?.cluster?.stepsAfterRebuild ?? [];
  for (const line of formatSteps('Left to do (skep problems lists each step until it is done):', steps))
    session.out(line);
};

/** @param cluster the `skep cluster` command group */
export const addClusterRebuild = (runtime: CliRuntime, cluster: Command): void => {
  addSubcommand<RebuildOptions>(
    runtime,
    cluster,
    'rebuild <cluster>',
    {
      summary: 'Restore a cluster whose managers are all lost in a new one; run skep cluster advice first',
      isAction: true,
      examples: [
        'cluster rebuild shop --into shop-2 --confirm shop --powered-off cloud01 --dry-run',
        'cluster rebuild shop --into shop-2 --confirm shop --powered-off cloud01 --secret db-password=password.txt',
      ],
    },
    (command) =>
      command
        .requiredOption('--into <cluster>', 'the new, empty cluster')
        .requiredOption('--confirm <name>', 'repeat the name of the lost cluster to confirm')
        .option('--powered-off <host>', 'confirm that a silent host is off for good', collectText)
        .addOption(createPairOption('--secret', 'NAME=FILE', 'the value of a secret'))
        .addOption(createPairOption('--config', 'NAME=FILE', 'the content of a config that is not stored'))
        .addOption(
          createPairOption('--place', 'SERVICE=NODE', 'run a service on the node where you put its data'),
        )
        .option('--start-empty <service>', 'start a service without its data', collectText)
        .option('--skip <service>', 'leave a service out', collectText),
    async (session, [ref], options) => {
      const readValues = (pairs: readonly Pair[] = []) =>
        pairs.map(({ key, value }) => ({
          name: key,
          value: readValue(session, value),
          encoding: 'BASE64' as const,
        }));
      const input = {
        secrets: readValues(options.secret),
        configs: readValues(options.config),
        cluster: (await resolveCluster(session, ref)).id,
        into: await resolveTarget(session, options.into, ref),
        confirm: options.confirm ?? '',
        poweredOff: splitNames(options.poweredOff),
        startEmpty: splitNames(options.startEmpty),
        skip: splitNames(options.skip),
        placements: options.place?.map(({ key, value }) => ({ service: key, node: value })),
      };
      const result = await performAction(session, RebuildClusterDocument, input, options);
      const { state, dryRun, targets, warnings } = result.operation;
      if (state !== 'SUCCEEDED' || session.format === 'json') return reportResult(session, result);
      printWarnings(session, warnings, result.printedWarnings);
      // Unless it is quiet, the progress has named the steps.
      if (!dryRun && !session.quiet) {
        session.out('Rebuilt.');
        await printRemainingSteps(session, input.into);
        return 'succeeded';
      }
      session.out(
        dryRun ? 'Dry run: nothing was changed. The rebuild would:' : 'Rebuilt. These steps are done:',
      );
      for (const { name } of targets) session.out(`  ${toSingleLine(name)}`);
      return 'succeeded';
    },
  );
};
