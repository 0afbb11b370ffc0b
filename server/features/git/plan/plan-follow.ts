// Shows what following some stacks would do, and what they need first.
import type { Actor } from '../../../audit/actor.ts';
import { Failure } from '../../../platform/failure.ts';
import type { Approval } from '../../../swarm/approvals/approval.ts';
import type { Requirement } from '../../stacks/approvals/requirements.ts';
import { orderStacks, toObjectKey } from '../../stacks/order.ts';
import { describeMissingObject } from '../../stacks/plan/plan-objects.ts';
import { readClusterState } from '../../stacks/plan/plan-stack.ts';
import { stackNameSchema } from '../../stacks/source.ts';
import type { FollowDeps } from '../follow/deps.ts';
import { mergeSourceOptions, type SensitiveInput, type StackOptionsInput } from '../follow/follow-input.ts';
import { getStoredOptions } from '../follow/follow-sources.ts';
import { createSourceId, toSourceActor } from '../follow/rights.ts';
import { collectInputs } from '../inputs/collect-inputs.ts';
import type { CollectedInputs } from '../inputs/inputs.ts';
import { expandPattern, isPattern, type PatternMatch } from '../inputs/patterns.ts';
import type { Commit, CommitReader } from '../repository/commit.ts';
import type { Repository } from '../repository/repository.ts';
import { listFollowRequirements, type RequirementsQuery, toPendingApprovals } from './follow-requirements.ts';
import { withPortConflicts } from './port-conflicts.ts';
import { type PreviewDeps, previewStack, type StackPreview, toBlockedPreview } from './preview-stack.ts';

export type FollowQuery = Omit<StackOptionsInput, 'stack'> &
  SensitiveInput & { stack: string | null; exclude: string[]; ref: string | null };

export type FollowPreview = PatternMatch &
  StackPreview &
  Pick<CollectedInputs, 'status' | 'repositoryVariables' | 'missingVariables'> & {
    isRunning: boolean;
    isFollowed: boolean;
    /** The subset of `repositoryVariables` that the stack does not get so far. */
    newVariables: string[];
    /** These can contain stored values, because an approval names the exact path. */
    requirements: Requirement[];
  };

export type FollowPlan = { commit: Commit; stacks: FollowPreview[] };

type Deps = PreviewDeps & Omit<FollowDeps, 'syncLoop' | 'operations'>;

const maxStacks = 500;

/** @throws Failure BAD_USER_INPUT or NOT_FOUND */
const findStacks = async (
  reader: CommitReader,
  { stack, paths, exclude }: FollowQuery,
): Promise<PatternMatch[]> => {
  const [first = ''] = paths;
  if (stack !== null && paths.some(isPattern))
    throw new Failure(
      'BAD_USER_INPUT',
      'a pattern names its stacks itself',
      'leave out the name of the stack',
    );
  if (stack !== null) return [{ stack, paths }];
  if (!isPattern(first))
    throw new Failure(
      'BAD_USER_INPUT',
      'the stack has no name',
      "name it, or use a pattern such as 'apps/*/compose.yml'",
    );
  const matches = await expandPattern(reader, paths, exclude);
  if (matches.length > maxStacks)
    throw new Failure(
      'BAD_USER_INPUT',
      `${first} matches ${matches.length} stacks; the limit is ${maxStacks}`,
    );
  if (matches.length > 0) return matches;
  const hint = 'paths start at the root of the repository, and their letter case counts';
  throw new Failure(
    'NOT_FOUND',
    `no file matches ${first}${exclude.length > 0 ? ' that is not excluded' : ''}`,
    hint,
  );
};

const collectCandidate = async (
  deps: Deps,
  repository: Repository,
  reader: CommitReader,
  query: FollowQuery,
  match: PatternMatch,
) => {
  const stored = getStoredOptions(
    deps,
    { clusterId: repository.clusterId, repositoryId: repository.id },
    match.stack,
  );
  const repositoryVariables = deps.repositories.getVariables(repository.id);
  const confirmedVariables = query.confirmedVariables ?? Object.keys(repositoryVariables);
  const options = mergeSourceOptions(stored, { ...query, ...match, confirmedVariables }, query);
  const inputs = await collectInputs(deps, { reader, stack: match.stack, options, repositoryVariables });
  const { creates = [], needs = [] } = inputs.status === 'READY' ? inputs : {};
  const newVariables = inputs.repositoryVariables.filter(
    (name) => !stored?.confirmedVariables.includes(name),
  );
  return { ...match, name: match.stack, inputs, creates, needs, newVariables };
};

const findStackProblem = (deps: Deps, caller: Actor, place: { cluster: string; stack: string }) => {
  const { data, error } = stackNameSchema.safeParse(place.stack);
  if (data !== place.stack)
    return {
      message: `${place.stack} cannot be the name of a stack: it ${error?.issues[0]?.message ?? 'starts or ends with a space'}`,
      hint: 'leave it out with --exclude, and follow it under another name',
    };
  return deps.authorize(caller, 'service:write', place)
    ? null
    : {
        message: `following ${place.stack} requires the permission service:write`,
        hint: 'leave it out with --exclude',
      };
};

/**
 * Plans each stack as its source would deploy it once its variables and requirements are confirmed.
 * @param caller must have repository:write.
 * @throws Failure as `openRef` does, for an invalid pattern, or if the cluster cannot be read.
 */
export const planFollow = async (
  deps: Deps,
  caller: Actor,
  repository: Repository,
  query: FollowQuery,
): Promise<FollowPlan> => {
  const { clusterId, id: repositoryId } = repository;
  const reader = await deps.repositories.openRef(repositoryId, query.ref ?? repository.branch ?? 'HEAD');
  const candidates = [];
  for (const match of await findStacks(reader, query))
    candidates.push(await collectCandidate(deps, repository, reader, query, match));
  const creators = new Map(
    candidates
      .toReversed()
      .flatMap(({ stack, creates }) => creates.map((object) => [toObjectKey(object), stack] as const)),
  );
  const pending: Approval[] = [];
  const stacks: FollowPreview[] = [];
  for (const { stack, paths, inputs, newVariables } of orderStacks(candidates)) {
    const place = { cluster: clusterId, stack };
    const existing = deps.gitSources.find(clusterId, stack);
    const state = await readClusterState(deps, clusterId, stack);
    const { status, repositoryVariables, missingVariables } = inputs;
    const common = {
      ...{ stack, paths, status, repositoryVariables, missingVariables, newVariables },
      isRunning: state.objects.services.length > 0,
      isFollowed: existing !== null,
    };
    const problem = findStackProblem(deps, caller, place);
    if (problem) stacks.push({ ...common, ...toBlockedPreview(problem), requirements: [] });
    else if (inputs.status !== 'READY')
      stacks.push({ ...common, ...toBlockedPreview(inputs), requirements: [] });
    else {
      const source = toSourceActor(deps, {
        id: existing?.id ?? createSourceId(),
        clusterId,
        stack,
        repositoryId,
        permissions: [],
      });
      const context: RequirementsQuery = { clusterId, caller, source, pending, creators };
      let requirements: Requirement[] = [];
      const preview = await previewStack(deps, {
        clusterId,
        state,
        inputs,
        caller,
        deployer: caller,
        overrideRights: (content) => {
          requirements = listFollowRequirements(deps, context, content, state);
          const [stackScope, approvals] = [[stack], toPendingApprovals(deps, context, requirements)];
          const objectScopes = { NETWORK: stackScope, SECRET: stackScope, CONFIG: stackScope };
          pending.push(...approvals);
          return { stackScope, objectScopes, approvals, mayUseFormerObjects: false };
        },
        explainUnusable: (object) =>
          creators.has(toObjectKey(object)) ? null : describeMissingObject(object),
      });
      stacks.push({ ...common, ...preview, requirements });
    }
  }
  return { commit: reader.commit, stacks: withPortConflicts(stacks) };
};
