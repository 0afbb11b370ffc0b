// Runs `skep stack follow`: shows the plan of all stacks, asks once, and sends exactly what was shown.
import { getFollowAction, listNeededApprovals, toFollowedStack } from '../../shared/follow-plan.ts';
import { toPrintable, toSingleLine } from '../../shared/printable.ts';
import { sh } from '../../shared/shell-quote.ts';
import { hasName } from '../approvals/proposal.ts';
import { CliError, clusterNotFoundError, usageError } from '../cli-error.ts';
import { confirm } from '../confirm.ts';
import type { ExitStatus } from '../exit-codes.ts';
import { FollowStackDocument, PlanFollowDocument } from '../generated/documents.ts';
import { resolveCluster } from '../resolve-names.ts';
import { type ActionOptions, performAction, reportResult } from '../run-action.ts';
import type { Session } from '../session.ts';
import { type FollowOptions, readStoredValues, resolveSource, toStackOptions } from './follow-input.ts';
import { type FollowPlan, formatFollowPlan, formatFollowWarnings } from './format-follow-plan.ts';
import { reportSyncs } from './sources.ts';

type Options = FollowOptions & ActionOptions;

const refuse = (code: string, message: string, hint: string | null = null): CliError =>
  new CliError('refused', code, toSingleLine(message), hint && toSingleLine(hint));

/** @throws CliError unless every stack can be followed with these flags. */
const validatePlan = (
  { stacks }: FollowPlan,
  isPattern: boolean,
  { root = [], approve, yes, dryRun }: Options,
): void => {
  const refused = stacks.filter((preview) => getFollowAction(preview) === 'refuse').map(({ stack }) => stack);
  if (refused.length > 0)
    throw refuse(
      'CANNOT_FOLLOW',
      `Cannot follow ${refused.join(', ')}. Nothing was changed.`,
      isPattern && refused.length < stacks.length
        ? `To follow the others, add ${refused.map((stack) => sh`--exclude ${stack}`).join(' ')}`
        : null,
    );
  const requirements = stacks.flatMap((preview) => preview.requirements);
  const unknown = root.find((name) => !requirements.some((requirement) => hasName(requirement, name)));
  // The requirements of a stack that waits for variables are not all known yet.
  if (unknown !== undefined && stacks.every(({ status }) => status === 'READY'))
    throw usageError(`No stack uses anything named ${unknown}.`, 'Leave out this --root');
  const needed = stacks.flatMap((preview) => listNeededApprovals(preview));
  const unnamed = needed.filter(
    (item) => item.rootReason !== null && !root.some((name) => hasName(item, name)),
  );
  // A hint from a dry run must also work in the command that follows it.
  const lacksApprove = needed.length > 0 && !approve && (unnamed.length > 0 || (yes && !dryRun));
  const flags = [
    ...(lacksApprove ? ['--approve'] : []),
    ...new Set(unnamed.map(({ name }) => sh`--root ${name ?? ''}`)),
  ];
  if (flags.length === 0) return;
  const reasons = new Set(
    unnamed.map(
      ({ description, rootReason }) => `The ${description} amounts to root, because ${rootReason}.`,
    ),
  );
  throw refuse(
    'NEEDS_APPROVAL',
    reasons.size > 0
      ? `${[...reasons].join(' ')} Anyone who can push would have root on the hosts.`
      : 'The listed approvals are needed, and --yes alone gives none.',
    `To accept that, add ${flags.join(' ')}`,
  );
};

const formatQuestion = ({ stacks }: FollowPlan, repository: string): string => {
  const needed = stacks.flatMap((preview) => listNeededApprovals(preview));
  const subject = stacks.length === 1 ? stacks[0]?.stack : `${stacks.length} stacks`;
  const hasRoot = stacks.some(({ requirements }) =>
    requirements.some(({ rootReason }) => rootReason !== null),
  );
  const power = hasRoot ? 'has root on the hosts' : `decides what runs in ${subject}`;
  return toSingleLine(
    `Anyone who can push to ${repository} then ${power}. ${needed.length > 0 ? 'Approve the above and follow' : 'Follow'}?`,
  );
};

export const followStacks = async (
  session: Session,
  stack: string | undefined,
  options: Options,
): Promise<ExitStatus> => {
  const stackOptions = toStackOptions(options);
  const values = readStoredValues(options);
  const { id: cluster } = await resolveCluster(session);
  const { repository, paths } = await resolveSource(session, cluster, stack, options);
  const common = { cluster, repository, ...values };
  const { planFollow: plan } = await session.request(PlanFollowDocument, {
    input: { ...common, ...stackOptions, stack, paths, exclude: options.exclude },
  });
  if (!plan) throw clusterNotFoundError(cluster);

  const { dryRun, yes, manual } = options;
  const mustAsk = !yes && !dryRun;
  const isPlain = session.format !== 'json' && !session.quiet;
  if (isPlain && !mustAsk) session.out(formatFollowPlan(plan));
  else if (dryRun && session.format === 'json') session.out(JSON.stringify(plan, null, 2));
  else if (mustAsk || plan.stacks.some((preview) => getFollowAction(preview) === 'refuse'))
    session.err(toPrintable(formatFollowPlan(plan)));
  else if (session.format !== 'json') for (const line of formatFollowWarnings(plan)) session.err(line);
  validatePlan(plan, stack === undefined, options);
  const hasApprovals = plan.stacks.some((preview) => listNeededApprovals(preview).length > 0);
  const hint = `Add ${hasApprovals && !options.approve ? '--approve ' : ''}--yes`;
  if (mustAsk && !(await confirm(formatQuestion(plan, repository), hint, session.signal)))
    throw refuse('DECLINED', 'The plan was not confirmed, so nothing was changed.');

  const stacks = plan.stacks.map((preview) => ({ ...toFollowedStack(preview), ...stackOptions, manual }));
  const input = { ...common, commit: plan.commit.id, stacks };
  const result = await performAction(session, FollowStackDocument, input, options, { reviewed: new Set() });
  if (dryRun)
    return result.operation.state === 'SUCCEEDED'
      ? 'succeeded'
      : reportResult({ ...session, format: 'table' }, result);
  if (isPlain && !mustAsk) session.out('');
  const status = await reportSyncs(session, cluster, result);
  if (result.operation.state === 'FAILED')
    session.hint('a stack stays followed if its deployment fails or waits; see: skep stack ls');
  return status;
};
