// `skep silence`: keeps problems from starting notifications for a time.
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  CreateSilenceDocument,
  DeleteSilenceDocument,
  type SilenceFieldsFragment,
  SilencesDocument,
} from '../generated/documents.ts';
import { type Column, formatTimeFor, printList } from '../output/print.ts';
import { getSelectedClusterId, resolveCluster, resolveProblem, resolveSilence } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { runForEach } from '../run-sequence.ts';
import { parseDuration } from '../values.ts';

const columns: Column<SilenceFieldsFragment>[] = [
  ['ID', ({ id }) => id],
  ['KIND', ({ kind }) => kind.toLowerCase()],
  ['SUBJECT', ({ subjectName }) => subjectName],
  ['UNTIL', ({ until }) => until],
  ['BY', ({ createdBy }) => createdBy],
  ['REASON', ({ reason }) => reason],
];

export const addSilence = (runtime: CliRuntime, program: Command): void => {
  const silence = addGroup(program, 'silence', 'Silence the notifications of problems for a time');

  addSubcommand(
    runtime,
    silence,
    'ls',
    { summary: 'List silences', aliases: ['list'], examples: ['silence ls'] },
    noOptions,
    async (session) => {
      const cluster = await getSelectedClusterId(session);
      const { silences } = await session.request(SilencesDocument, {});
      printList(
        session,
        silences.filter(({ clusterId }) => cluster === undefined || clusterId === cluster),
        columns,
      );
      return 'succeeded';
    },
  );

  addSubcommand<{ for?: number; node?: string; stack?: string; all?: boolean }>(
    runtime,
    silence,
    'create [problem]',
    {
      summary: 'Silence a problem, named by its id or subject, or all problems of a node, stack or cluster',
      isAction: true,
      examples: [
        "silence create shop_web --for 2h --reason 'the fix is in review'",
        "silence create --node web-3 --for 1h --reason 'new disk'",
      ],
    },
    (command) =>
      command
        .option('--for <duration>', 'how long, such as 2h; at most 30d', parseDuration)
        .option('--node <node>', 'all problems of this node, also future ones')
        .option('--stack <stack>', 'all problems of this stack, also future ones')
        .option('--all', 'all problems of the cluster, also future ones'),
    async (session, [ref], options) => {
      const { for: seconds, node, stack, all, reason } = options;
      if ([ref, node, stack, all].filter(Boolean).length !== 1)
        throw usageError(
          'Name a problem, or use one of --node, --stack and --all.',
          'List problems: skep problems',
        );
      if (seconds === undefined) throw usageError('--for is required.', 'Example: --for 2h');
      if (reason === undefined) throw usageError('A silence requires a reason.', "Add --reason '…'");
      const subject = ref
        ? { problem: (await resolveProblem(session, ref)).id }
        : { node, stack, cluster: (await resolveCluster(session)).id };
      return runAction(
        session,
        CreateSilenceDocument,
        { ...subject, seconds },
        options,
        (_, { silence: created }) => {
          if (!created) return [];
          return [
            session.quiet
              ? created.id
              : `Silenced until ${formatTimeFor(session.isPretty.out, created.until)}: ${created.subjectName}`,
          ];
        },
      );
    },
  );

  addSubcommand(
    runtime,
    silence,
    'rm <silence...>',
    { summary: 'End silences now', isAction: true, aliases: ['remove'], examples: ['silence rm web-3'] },
    noOptions,
    async (session, refs, options) =>
      runForEach(session, refs, options, async (ref, actionOptions) => {
        const { id } = await resolveSilence(session, ref);
        return runAction(session, DeleteSilenceDocument, { id }, actionOptions, () => [ref]);
      }),
  );
};
