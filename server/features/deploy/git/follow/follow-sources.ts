// Turns the input of followStack into approvals and sources.

import { flattenLines } from '../../../../../shared/printable.ts';
import type { Actor } from '../../../../audit/actor.ts';
import type { Run } from '../../../../operations/action.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { overridesProtection } from '../../../../operations/validation.ts';
import { Failure } from '../../../../platform/failure.ts';
import { uuidv7 } from '../../../../platform/ids.ts';
import { chain } from '../../../../platform/steps/command.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { type StackApprovals, validateApprovals } from '../../stacks/approvals/save.ts';
import { collectInputs } from '../inputs/collect-inputs.ts';
import type { SourceOptions } from '../inputs/source-options.ts';
import type { CommitReader } from '../repository/commit.ts';
import { toSyncCommand } from './blockers.ts';
import type { FollowDeps } from './deps.ts';
import { type FollowedStackInput, mergeSourceOptions, type SensitiveInput } from './follow-input.ts';
import { waitsForVariables } from './input-status.ts';
import { withRequest } from './requests.ts';
import { listSourcePermissions, toSourceActor } from './rights.ts';
import { type GitSource, initialStatus } from './source.ts';

export type FollowPlan = {
  clusterId: string;
  repositoryId: string;
  /** The commit that the caller expects. Validation sets it to the head. */
  commitId: string | null;
  deploy: boolean;
  /** A stack that is followed already keeps the id of its source. */
  stacks: (FollowedStackInput & { newId: string })[];
  isStored?: boolean;
};

/** Returns the options from which following a stack again starts. Variables are confirmed for one repository. */
export const getStoredOptions = (
  { gitSources, unsentFiles }: Pick<FollowDeps, 'gitSources' | 'unsentFiles'>,
  { clusterId, repositoryId }: Pick<FollowPlan, 'clusterId' | 'repositoryId'>,
  stack: string,
): SourceOptions | null => {
  const source = gitSources.find(clusterId, stack);
  const options = source && unsentFiles.completeOptions(source);
  return options && source.repositoryId !== repositoryId ? { ...options, confirmedVariables: [] } : options;
};

/** Only a resource that the caller marked as root names the source, whatever the caller may use. */
export const planApprovals = (
  deps: FollowDeps,
  actor: Actor,
  plan: FollowPlan,
): Promise<StackApprovals[]> => {
  const { clusterId, repositoryId } = plan;
  const stacks = plan.stacks.map(({ stack, newId, approvals }) => {
    const id = deps.gitSources.find(clusterId, stack)?.id ?? newId;
    const grantee = toSourceActor(deps, { id, clusterId, stack, repositoryId, permissions: [] });
    const resources = approvals.map(({ root, ...resource }) => ({
      ...resource,
      id: uuidv7(),
      grantees: root ? [grantee] : null,
    }));
    return { stack, resources };
  });
  const rootHint = 'anyone who can push would get root on the hosts; to accept that, name it with --root';
  return validateApprovals(deps, actor, clusterId, stacks, rootHint);
};

/**
 * A stack that lacks only variables is followed, and waits for them.
 * @throws Failure INVALID_ARGUMENT if the files of a stack cannot be deployed.
 */
export const checkFollowedFiles = async (
  deps: FollowDeps,
  plan: FollowPlan,
  reader: CommitReader,
  sensitive: SensitiveInput,
): Promise<Warning[]> => {
  const repositoryVariables = deps.repositories.getVariables(plan.repositoryId);
  const warnings: Warning[] = [];
  for (const input of plan.stacks) {
    const { stack } = input;
    const options = mergeSourceOptions(getStoredOptions(deps, plan, stack), input, sensitive);
    const inputs = await collectInputs(deps, {
      reader,
      stack,
      options,
      repositoryVariables,
      listsAllObstacles: true,
    });
    if (inputs.status === 'READY') continue;
    const message = `${stack}: ${inputs.message}`;
    if (!waitsForVariables(inputs))
      throw new Failure('INVALID_ARGUMENT', message, inputs.hint, { isMultiline: true });
    warnings.push({ code: inputs.status, message: flattenLines(message), target: stack });
  }
  return warnings;
};

const toSource = (
  deps: FollowDeps,
  { operation }: Run,
  plan: FollowPlan,
  input: FollowPlan['stacks'][number],
  sensitive: SensitiveInput,
): GitSource => {
  const { clusterId, repositoryId } = plan;
  const { stack } = input;
  const existing = deps.gitSources.find(clusterId, stack);
  const id = existing?.id ?? input.newId;
  const options = mergeSourceOptions(getStoredOptions(deps, plan, stack), input, sensitive);
  // A file may be a secret until collecting the inputs has shown its kind.
  const unsent = options.localFiles.filter(({ kind, content }) => kind === undefined && content !== null);
  const previous = existing?.status ?? initialStatus;
  const stillUnsent = previous.unsentFiles.filter((path) =>
    options.localFiles.some((file) => file.path === path),
  );
  deps.unsentFiles.set(id, unsent);
  const source: GitSource = {
    id,
    clusterId,
    stack,
    repositoryId,
    options: {
      ...options,
      localFiles: options.localFiles.map((file) =>
        unsent.includes(file) ? { ...file, content: null } : file,
      ),
    },
    isManual: input.manual ?? existing?.isManual ?? false,
    permissions: listSourcePermissions(deps, operation.actor, { cluster: clusterId, stack }),
    followedBy: operation.actor.name,
    followedAt: operation.startedAt,
    pause: existing?.pause ?? null,
    status: {
      ...previous,
      inputHash: null,
      inputIssue: null,
      mountedFiles: null,
      attempt: previous.attempt && { ...previous.attempt, hasUnsentFiles: false },
      unsentFiles: [...new Set([...stillUnsent, ...unsent.map(({ path }) => path)])],
    },
  };
  const request = {
    operationId: operation.id,
    commitId: plan.commitId ?? '',
    pull: false,
    overridesProtection: overridesProtection(operation),
  };
  if (!plan.deploy) return source;
  const pausedFailure = new Failure(
    'SYNC_PAUSED',
    `the options of ${stack} were saved, but nothing was deployed, because its syncs are paused`,
    `resume them and deploy: ${chain(skep.resumeStack(stack), toSyncCommand(deps, source)).command}`,
  );
  return withRequest(source, request, pausedFailure);
};

const describeSource = (deps: FollowDeps, source: GitSource | null): string | null =>
  source && `${deps.repositories.get(source.repositoryId)?.name}: ${source.options?.paths.join(', ')}`;

export const saveSources = async (
  deps: FollowDeps,
  run: Run,
  plan: FollowPlan,
  sensitive: SensitiveInput,
): Promise<void> => {
  const describeAll = (): (string | null)[] =>
    plan.stacks.map(({ stack }) => describeSource(deps, deps.gitSources.find(plan.clusterId, stack)));
  const before = describeAll();
  await deps.gitSources.save(() => plan.stacks.map((input) => toSource(deps, run, plan, input, sensitive)));
  const after = describeAll();
  for (const [index, { stack }] of plan.stacks.entries())
    if (before[index] !== after[index])
      run.changed(stack, [{ path: 'gitSource', old: before[index], new: after[index] }]);
};
