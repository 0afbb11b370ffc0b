// Shows what following some stacks would do, and what they need first.
import type { Actor } from '../../../../audit/actor.ts';
import { Failure, invalidInput } from '../../../../platform/failure.ts';
import type { Approval } from '../../../../swarm/approvals/approval.ts';
import type { Requirement } from '../../stacks/approvals/requirements.ts';
import { listDependencies, orderStacks, toObjectKey } from '../../stacks/order.ts';
import { describeMissingObject } from '../../stacks/plan/plan-objects.ts';
import { type ClusterState, readClusterState } from '../../stacks/plan/plan-stack.ts';
import { stackNameSchema } from '../../stacks/source.ts';
import type { FollowDeps } from '../follow/deps.ts';
import { mergeSourceOptions, type SensitiveInput, type StackOptionsInput } from '../follow/follow-input.ts';
import { getStoredOptions } from '../follow/follow-sources.ts';
import { waitsForVariables } from '../follow/input-status.ts';
import { createSourceId, toSourceActor } from '../follow/rights.ts';
import { collectInputs } from '../inputs/collect-inputs.ts';
import type { CollectedInputs } from '../inputs/inputs.ts';
import { expandPattern, isPattern, type PatternMatch } from '../inputs/patterns.ts';
import type { Commit, CommitReader } from '../repository/commit.ts';
import type { Repository } from '../repository/repository.ts';
import { listFollowRequirements, type RequirementsQuery, toPendingApprovals } from './follow-requirements.ts';
import { listKnownProblems } from './known-problems.ts';
import { withPortConflicts } from './port-conflicts.ts';
import {
  emptyPreview,
  type PreviewDeps,
  type PreviewQuery,
  previewStack,
  type StackPreview,
  toBlockedPreview,
} from './preview-stack.ts';

export type FollowQuery = Omit<StackOptionsInput, 'stack'> &
  SensitiveInput & { stack: string | null; exclude: string[]; ref: string | null };

export type FollowPreview = PatternMatch &
  StackPreview &
  Pick<CollectedInputs, 'repositoryVariables' | 'missingVariables'> & {
    status: CollectedInputs['status'] | 'CANNOT_DEPLOY';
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
/** A sync never has these. */
const hostAccessPermissions = ['service:privileged', 'service:engine'];

/** @throws Failure BAD_USER_INPUT or NOT_FOUND */
const findStacks = async (
  reader: CommitReader,
  { stack, paths, exclude }: FollowQuery,
): Promise<PatternMatch[]> => {
  const [first = ''] = paths;
  if (stack !== null && paths.some(isPattern))
    throw invalidInput('input.stack', 'a pattern names its stacks itself', 'leave out the name of the stack');
  if (stack !== null) return [{ stack, paths }];
  if (!isPattern(first))
    throw invalidInput(
      'input.stack',
      'the stack has no name',
      "name it, or use a pattern such as 'apps/*/compose.yml'",
    );
  const matches = await expandPattern(reader, paths, exclude);
  if (matches.length > maxStacks)
    throw invalidInput('input.paths', `${first} matches ${matches.length} stacks; the limit is ${maxStacks}`);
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
  const inputs = await collectInputs(deps, {
    reader,
    stack: match.stack,
    options,
    repositoryVariables,
    listsAllObstacles: true,
  });
  const dependencies =
    inputs.status === 'READY' ? inputs : inputs.known && listDependencies(inputs.known.stack);
  const { creates = [], needs = [] } = dependencies ?? {};
  const newVariables = inputs.repositoryVariables.filter(
    (name) => !stored?.confirmedVariables.includes(name),
  );
  return {
    ...match,
    name: match.stack,
    inputs,
    creates,
    needs,
    newVariables,
    prune: options.deploy.prune ?? false,
  };
};

type Candidate = Awaited<ReturnType<typeof collectCandidate>>;

const indexCreators = (candidates: readonly Candidate[]): Map<string, string> =>
  new Map(
    candidates
      .toReversed()
      .flatMap(({ stack, creates }) => creates.map((object) => [toObjectKey(object), stack] as const)),
  );

/** Adds what the stack needs to `context.pending`, for the stacks after it. */
const previewCandidate = async (
  deps: Deps,
  context: RequirementsQuery & { pending: Approval[] },
  { stack, inputs, prune }: Candidate,
  state: ClusterState,
): Promise<StackPreview & Pick<FollowPreview, 'status' | 'requirements'>> => {
  const { clusterId, caller, pending, creators } = context;
  let requirements: Requirement[] = [];
  const query: Omit<PreviewQuery, 'inputs'> = {
    clusterId,
    state,
    caller,
    deployer: caller,
    overrideRights: (content) => {
      requirements = listFollowRequirements(deps, context, content, state);
      const [stackScope, approvals] = [[stack], toPendingApprovals(deps, context, requirements)];
      const objectScopes = { NETWORK: stackScope, SECRET: stackScope, CONFIG: stackScope };
      pending.push(...approvals);
      const hasPermission = (permission: string): boolean =>
        !hostAccessPermissions.includes(permission) &&
        deps.authorize(caller, permission, { cluster: clusterId, stack });
      return { stackScope, objectScopes, approvals, hasPermission, mayUseFormerObjects: false };
    },
    explainUnusable: (object) => (creators.has(toObjectKey(object)) ? null : describeMissingObject(object)),
  };
  if (inputs.status === 'READY') {
    const preview = await previewStack(deps, { ...query, inputs });
    return { ...preview, status: inputs.status, requirements };
  }
  const blocked = toBlockedPreview(inputs);
  const { problems, clusterWarnings } = inputs.known
    ? await listKnownProblems(deps, { ...query, known: inputs.known, prune })
    : emptyPreview;
  const isRefused =
    problems.length > 0 || requirements.some(({ isApproved, obstacle }) => !isApproved && obstacle);
  return {
    ...blocked,
    problems: [...blocked.problems, ...problems],
    clusterWarnings,
    status: isRefused && waitsForVariables(inputs) ? 'CANNOT_DEPLOY' : inputs.status,
    requirements,
  };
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
  const candidates: Candidate[] = [];
  for (const match of await findStacks(reader, query))
    candidates.push(await collectCandidate(deps, repository, reader, query, match));
  // A stack that would deploy now cannot count on the objects of one that waits.
  const readyCreators = indexCreators(candidates.filter(({ inputs }) => inputs.status === 'READY'));
  const allCreators = indexCreators(candidates);
  const pending: Approval[] = [];
  const stacks: FollowPreview[] = [];
  for (const candidate of orderStacks(candidates)) {
    const { stack, paths, inputs, newVariables } = candidate;
    const existing = deps.gitSources.find(clusterId, stack);
    const state = await readClusterState(deps, clusterId, stack);
    const { status, repositoryVariables, missingVariables } = inputs;
    const common = {
      ...{ stack, paths, repositoryVariables, missingVariables, newVariables },
      isRunning: state.objects.services.length > 0,
      isFollowed: existing !== null,
    };
    const problem = findStackProblem(deps, caller, { cluster: clusterId, stack });
    if (problem) {
      const isWaiting = inputs.status !== 'READY' && waitsForVariables(inputs);
      stacks.push({
        ...common,
        ...toBlockedPreview(problem),
        status: isWaiting ? 'CANNOT_DEPLOY' : status,
        requirements: [],
      });
      continue;
    }
    const id = existing?.id ?? createSourceId();
    const source = toSourceActor(deps, { id, clusterId, stack, repositoryId, permissions: [] });
    const creators = status === 'READY' ? readyCreators : allCreators;
    const context = { clusterId, caller, source, pending, creators };
    stacks.push({ ...common, ...(await previewCandidate(deps, context, candidate, state)) });
  }
  return { commit: reader.commit, stacks: withPortConflicts(stacks) };
};
