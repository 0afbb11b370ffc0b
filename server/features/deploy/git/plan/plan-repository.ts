// Shows what a branch would change in the stacks that follow a repository. The branch is untrusted.
import { isDeepStrictEqual } from 'node:util';
import { isShortCommitId } from '../../../../../shared/git-wording.ts';
import { wholeCluster } from '../../../../../shared/grants.ts';
import { findWhomToAsk } from '../../../../access/step-access.ts';
import type { Actor } from '../../../../audit/actor.ts';
import { createConcurrencyLimit } from '../../../../platform/concurrency-limit.ts';
import { formatNextStep, type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { type ObjectName, orderStacks } from '../../stacks/order.ts';
import { readClusterState } from '../../stacks/plan/plan-stack.ts';
import { toFollowCommand } from '../follow/blockers.ts';
import { listObstacleSteps } from '../follow/input-status.ts';
import { type RightsDeps, toSourceActor } from '../follow/rights.ts';
import type { GitSource } from '../follow/source.ts';
import { rethrowVisibleError } from '../follow/visible-error.ts';
import { collectInputs, isUnchanged } from '../inputs/collect-inputs.ts';
import { isChangedByCommit, withoutMessage } from '../inputs/commit-changes.ts';
import type { CollectedInputs, ReadyInputs } from '../inputs/inputs.ts';
import type { CollectSource } from '../inputs/request.ts';
import type { Commit, CommitReader } from '../repository/commit.ts';
import type { Repositories, Repository } from '../repository/repository.ts';
import { withPortConflicts } from './port-conflicts.ts';
import {
  emptyPreview,
  type PreviewDeps,
  previewStack,
  type StackPreview,
  toBlockedPreview,
} from './preview-stack.ts';

export type SourcePlan = StackPreview & { stack: string };

export type RepositoryPlan = { commit: Commit; stacks: SourcePlan[] };

export type PlanDeps = PreviewDeps &
  RightsDeps & { repositories: Repositories; collectSource: CollectSource };

/** What a repository gives to its stacks. */
type Content = { reader: CommitReader; variables: Readonly<Record<string, string>> };

/** If `current` is null or the same object as `next`, every stack is compared with the cluster. */
type ContentChange = { next: Content; current: Content | null };

/** `inputs` is null if the branch leaves the stack as the followed branch has it. */
type Candidate = { source: GitSource; inputs: CollectedInputs | null; headInputs: ReadyInputs | null };

const maxConcurrentPlans = 4;

const collectCandidate = async (
  deps: PlanDeps,
  source: GitSource,
  { next, current }: ContentChange,
): Promise<Candidate> => {
  const { stack, options } = source;
  if (!options) return { source, inputs: null, headInputs: null };
  const toQuery = ({ reader, variables }: Content) => ({
    stack,
    options,
    reader,
    repositoryVariables: variables,
  });
  if (!current) return { source, inputs: await collectInputs(deps, toQuery(next)), headInputs: null };
  const atHead = await collectInputs(deps, toQuery(current));
  const headInputs = atHead.status === 'READY' ? atHead : null;
  if (next === current) return { source, inputs: atHead, headInputs };
  const inputs = (await isUnchanged(atHead.fingerprint, toQuery(next)))
    ? atHead
    : await collectInputs(deps, toQuery(next));
  const mountedFiles = inputs.status === 'READY' ? inputs.mountedFiles : undefined;
  const isSame = inputs.hash === atHead.hash && isDeepStrictEqual(mountedFiles, headInputs?.mountedFiles);
  return { source, inputs: isSame ? null : inputs, headInputs };
};

/** A plan has no next steps, so its hint says whom to ask if the caller may not run one of them. */
const formatHint = (
  { principals }: PlanDeps,
  caller: Actor,
  { clusterId, stack }: GitSource,
  { hint, steps }: { hint: string; steps: readonly NextStep[] },
): string => {
  const asks = steps.map((step) =>
    findWhomToAsk(principals.getGrants(caller), step, { cluster: clusterId, stack }),
  );
  if (asks.every((ask) => ask === null)) return hint;
  return steps
    .map((step, index) =>
      formatNextStep(asks[index] ? { ...step, text: `${step.text}. Ask ${asks[index]} to run` } : step),
    )
    .join('\n');
};

const planCandidate = async (
  deps: PlanDeps,
  caller: Actor,
  { source, inputs, headInputs }: Candidate,
  created: readonly ObjectName[],
): Promise<StackPreview> => {
  const { stack, clusterId } = source;
  if (!source.options)
    return toBlockedPreview({
      message: 'its options were encrypted with another server key',
      hint: 'follow the stack again',
    });
  if (!inputs) return emptyPreview;
  if (inputs.status !== 'READY') {
    const steps = listObstacleSteps(deps, source, inputs);
    return toBlockedPreview({ ...inputs, hint: formatHint(deps, caller, source, { ...inputs, steps }) });
  }
  const deployer = toSourceActor(deps, source);
  const approvals = deps.approvals.listUsable(deployer, clusterId, stack);
  // The caller may be a key for stacks, which must not learn whether an outside object exists.
  const explainUnusable = ({ kind, name }: ObjectName): string | null =>
    [approvals, created].every((list) => list.some((object) => object.kind === kind && object.name === name))
      ? null
      : `the external ${kind.toLowerCase()} ${name} is missing, or not approved for this stack`;
  const state = await readClusterState(deps, clusterId, stack);
  const preview = await previewStack(deps, {
    clusterId,
    state,
    inputs,
    headInputs,
    caller,
    deployer,
    explainUnusable,
  });
  if (!preview.needsApproval) return preview;
  const step = nextStep(
    'after the merge, review and approve what it needs',
    toFollowCommand(deps, source, '--approve'),
  );
  return {
    ...preview,
    hint: formatHint(deps, caller, source, { hint: formatNextStep(step), steps: [step] }),
  };
};

/** A caller who is limited to stacks gets the subject and author only of a commit that changes one of them. */
const toVisibleCommit = async (
  { principals, repositories }: PlanDeps,
  caller: Actor,
  { id, clusterId }: Repository,
  commit: Commit,
  candidates: readonly Candidate[],
): Promise<Commit> => {
  if (principals.authorize(caller, 'cluster:read', wholeCluster(clusterId))) return commit;
  const parent = await repositories.openParent(id, commit.id);
  for (const { inputs } of candidates)
    if (inputs && (await isChangedByCommit(inputs.fingerprint, parent))) return commit;
  return withoutMessage(commit);
};

/**
 * Plans the stacks whose inputs differ between the two contents, in the order of their syncs.
 * @throws Failure if the cluster cannot be read.
 */
export const planSources = async (
  deps: PlanDeps,
  caller: Actor,
  sources: readonly GitSource[],
  change: ContentChange,
): Promise<{ stacks: SourcePlan[]; candidates: Candidate[] }> => {
  const limit = createConcurrencyLimit(maxConcurrentPlans);
  const candidates = await Promise.all(
    sources.map((source) => limit(() => collectCandidate(deps, source, change))),
  );
  const ordered = orderStacks(
    candidates.map((candidate) => {
      const { creates = [], needs = [] } = candidate.inputs?.status === 'READY' ? candidate.inputs : {};
      return { ...candidate, name: candidate.source.stack, creates, needs };
    }),
  );
  const stacks = await Promise.all(
    ordered.map((candidate) => {
      const created = ordered
        .filter(({ name }) => candidate.after.includes(name))
        .flatMap(({ creates }) => creates);
      return limit(async () => ({
        stack: candidate.name,
        ...(await planCandidate(deps, caller, candidate, created)),
      }));
    }),
  );
  return { stacks: withPortConflicts(stacks), candidates };
};

/** The history of a stack shows commits that the caches may have discarded. */
const listDeployedCommitIds = async (
  { versions }: PlanDeps,
  sources: readonly GitSource[],
): Promise<string[]> => {
  const histories = await Promise.all(
    sources.map(({ clusterId, stack }) => versions.list({ clusterId, kind: 'STACK', name: stack })),
  );
  return histories.flat().flatMap(({ commit }) => commit?.id ?? []);
};

/**
 * Compares the stacks whose inputs differ from the followed branch with the cluster, with the rights of their syncs.
 * For the followed branch itself, it compares all of them.
 * @param sources the caller must have service:write for each.
 * @throws Failure as `openRef` does, or if the cluster cannot be read.
 */
export const planRepository = async (
  deps: PlanDeps,
  caller: Actor,
  { repository, ref, sources }: { repository: Repository; ref: string | null; sources: readonly GitSource[] },
): Promise<RepositoryPlan> => {
  const rethrow = rethrowVisibleError(deps, caller, repository.id);
  // A fetch of the followed branch would start its syncs.
  const openFollowed = (): Promise<CommitReader> =>
    deps.repositories.openRef(repository.id, repository.branch ?? 'HEAD').catch(rethrow);
  const knownIds = ref !== null && isShortCommitId(ref) ? await listDeployedCommitIds(deps, sources) : [];
  const branch = await (ref === null
    ? openFollowed()
    : deps.repositories.openRef(repository.id, ref, knownIds).catch(rethrow));
  const head = ref === null ? branch : await openFollowed();
  const current = { reader: head, variables: deps.repositories.getVariables(repository.id) };
  const next = branch.commit.id === head.commit.id ? current : { ...current, reader: branch };
  const { stacks, candidates } = await planSources(deps, caller, sources, { next, current });
  return { commit: await toVisibleCommit(deps, caller, repository, branch.commit, candidates), stacks };
};
