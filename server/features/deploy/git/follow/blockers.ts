// Finds what a refused sync waits for: a permission, an approval, or an object outside its stack.
import { hash } from 'node:crypto';
import { formatNames } from '../../../../../shared/format-names.ts';
import { shortenCommitId } from '../../../../../shared/git-wording.ts';
import { quoteForShell, sh } from '../../../../../shared/shell-quote.ts';
import { capitalize } from '../../../../../shared/wording.ts';
import { Failure, type FailureCode, type FailureInfo, toFailureInfo } from '../../../../platform/failure.ts';
import {
  formatNextStep,
  mutationStep,
  type NextStep,
  nextStep,
  type SkepCommand,
} from '../../../../platform/next-step.ts';
import { withFlags } from '../../../../platform/steps/command.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { isHostKind } from '../../../../swarm/approvals/approval.ts';
import { listRequirements, type Requirement } from '../../stacks/approvals/requirements.ts';
import type { ObjectName } from '../../stacks/order.ts';
import { normalizeStack, type StacksDeps, writePermissions } from '../../stacks/plan/checks.ts';
import { getOutsideAccess } from '../../stacks/plan/outside-access.ts';
import { readClusterState } from '../../stacks/plan/plan-stack.ts';
import type { ParseStack } from '../../stacks/source.ts';
import type { StackState } from '../../stacks/stack-state.ts';
import type { ReadyInputs } from '../inputs/inputs.ts';
import type { AttemptIssue } from './outcome.ts';
import { type RightsDeps, toSourceActor } from './rights.ts';
import type { GitSource } from './source.ts';

export type BlockerDeps = StacksDeps & RightsDeps & { parseStack: ParseStack };

const listKeys = { NETWORK: 'networks', SECRET: 'secrets', CONFIG: 'configs' } as const;

export const hasObject = (objects: StackState, { kind, name }: ObjectName): boolean =>
  objects[listKeys[kind]].some((object) => object.name === name);

/** Following again keeps the stored options, so the command needs only the repository. */
export const toFollowCommand = (
  { repositories }: Pick<RightsDeps, 'repositories'>,
  { stack, repositoryId, options }: GitSource,
  ...flags: string[]
): SkepCommand =>
  skep.followStack(stack, repositories.get(repositoryId)?.name ?? repositoryId, options?.paths ?? [], flags);

export const toSyncCommand = (
  { repositories }: { repositories: Pick<RightsDeps['repositories'], 'get'> },
  { stack, repositoryId }: GitSource,
): SkepCommand => skep.syncStack(stack, repositories.get(repositoryId)?.name ?? repositoryId, repositoryId);

export const createSyncStep = (
  deps: { repositories: Pick<RightsDeps['repositories'], 'get'> },
  source: GitSource,
  text: string,
): NextStep => mutationStep(text, toSyncCommand(deps, source), source.clusterId);

export const hashApprovals = (deps: RightsDeps, source: GitSource): string =>
  hash(
    'sha256',
    deps.approvals
      .listUsable(toSourceActor(deps, source), source.clusterId, source.stack)
      .map(({ id, objectId, ownerStack }) => `${id} ${objectId} ${ownerStack}`)
      .sort()
      .join('\n'),
  );

/** With the command as a step, the API can tell each reader whether to run it or whom to ask. */
export const toFailureWithCommand = (
  code: FailureCode,
  message: string,
  hint: string,
  command: SkepCommand,
): FailureInfo =>
  toFailureInfo(
    new Failure(code, message, `${hint}: ${command.command}`, {
      nextSteps: [nextStep(capitalize(hint), command)],
    }),
  );

export const waitForUser = (message: string, hint: string, command: SkepCommand): AttemptIssue => ({
  kind: 'NEEDS_APPROVAL',
  failure: toFailureWithCommand('FORBIDDEN', message, hint, command),
  command: command.command,
});

/** Without the permission, a deployment would keep the old value of a changed secret or config, and succeed. */
export const findMissingPermission = (
  deps: RightsDeps,
  source: GitSource,
  { creates }: ReadyInputs,
): AttemptIssue | null => {
  const object = creates.find(
    ({ kind }) => kind !== 'NETWORK' && !source.permissions.includes(writePermissions[kind]),
  );
  if (!object) return null;
  return waitForUser(
    `the ${object.kind.toLowerCase()} ${object.name} requires the permission ${writePermissions[object.kind]}, which ${source.followedBy} did not have when following ${source.stack}`,
    'follow the stack again with that permission',
    toFollowCommand(deps, source),
  );
};

const waitForApprovals = (
  deps: BlockerDeps,
  source: GitSource,
  needed: readonly Requirement[],
): AttemptIssue => {
  const rootFlags = needed.flatMap(({ resource, rootReason }) =>
    resource && rootReason ? [`--root ${quoteForShell(resource.name)}`] : [],
  );
  const descriptions = needed.map(({ description }) => description);
  const reasons = needed.flatMap(({ description, rootReason }) =>
    rootReason ? `the ${description} amounts to root, because ${rootReason}` : [],
  );
  return waitForUser(
    [`${source.stack} has no approval for: ${formatNames(descriptions, 5)}`, ...reasons].join('; '),
    `review and approve it${rootFlags.length > 0 ? '; anyone who can push then has root on the hosts' : ''}`,
    toFollowCommand(deps, source, '--approve', ...new Set(rootFlags)),
  );
};

const waitForProtection = (
  deps: BlockerDeps,
  source: GitSource,
  commitId: string,
  refusal: FailureInfo,
): AttemptIssue => {
  const overrideFlags = `${sh`--commit ${shortenCommitId(commitId)}`} --override protected-data --reason '…'`;
  const nextSteps = [
    ...(refusal.nextSteps ?? []),
    createSyncStep(deps, source, 'When the data is safe, sync again'),
    nextStep('Or deploy this commit anyway', withFlags(toSyncCommand(deps, source), overrideFlags)),
  ];
  const hint = nextSteps.map(formatNextStep).join('. ');
  return { kind: 'NEEDS_APPROVAL', failure: { ...refusal, hint, nextSteps } };
};

/**
 * Returns null if the refusal has another cause. As for a key for stacks, the result does not reveal whether an
 * object without an approval exists.
 * @throws Failure if a read fails.
 */
export const findBlocker = async (
  deps: BlockerDeps,
  source: GitSource,
  { input, commit }: ReadyInputs & { commit: { id: string } },
  refusal: FailureInfo,
): Promise<AttemptIssue | null> => {
  if (refusal.code === 'PROTECTED_DATA') return waitForProtection(deps, source, commit.id, refusal);
  if (refusal.code === 'LOCAL_DATA')
    return waitForUser(
      refusal.message,
      'push a commit that protects the data, or deploy this one anyway',
      toSyncCommand(deps, source),
    );
  if (refusal.code !== 'FORBIDDEN' && refusal.code !== 'INVALID_ARGUMENT') return null;
  const { clusterId, stack: name } = source;
  const actor = toSourceActor(deps, source);
  const parsed = await deps.parseStack(name, {
    files: JSON.stringify(input.files),
    variables: JSON.stringify(input.variables),
    folder: input.folder,
    attachments: '[]',
    ignoreAttachments: true,
  });
  const [stack, state] = await Promise.all([normalizeStack(parsed), readClusterState(deps, clusterId, name)]);
  const approvals = deps.approvals.listUsable(actor, clusterId, name);
  const access = getOutsideAccess(name, state, { stackScope: [name], approvals, formerContents: [] });
  const unusable = stack.external.filter((object) => !hasObject(access.usable, object));
  const missing = unusable.filter(
    (object) =>
      !hasObject(state.objects, object) &&
      approvals.some(({ kind, name }) => kind === object.kind && name === object.name),
  );
  const unapproved = new Set([
    ...unusable.filter((object) => !missing.includes(object)).map(({ kind, name }) => `${kind} ${name}`),
    ...stack.services.map((service) => `VOLUME ${access.findForeignVolume(service) ?? ''}`),
  ]);
  const needed = listRequirements(deps, actor, clusterId, stack, state).filter(
    ({ resource, isApproved }) =>
      resource &&
      (isHostKind(resource.kind)
        ? refusal.code === 'FORBIDDEN' && !isApproved
        : unapproved.has(`${resource.kind} ${resource.name}`)),
  );
  if (needed.length > 0) return waitForApprovals(deps, source, needed);
  if (refusal.code === 'FORBIDDEN') return { kind: 'NEEDS_APPROVAL', failure: refusal };
  if (missing.length === 0) return null;
  const names = missing.map(({ kind, name }) => `${kind.toLowerCase()} ${name}`);
  return {
    kind: 'NEEDS_OBJECT',
    failure: toFailureInfo(
      new Failure(
        'NOT_FOUND',
        `${name} waits for the external ${formatNames(names, 5)}`,
        'create it, or deploy the stack that does; the sync then continues',
      ),
    ),
    missingObjects: missing.map(({ kind, name }) => ({ kind, name })),
  };
};
