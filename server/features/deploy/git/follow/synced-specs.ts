// Finds the specs that the last sync of a stack gave its services.
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { findLastWritten, type StackHistory } from '../../stacks/history.ts';
import { readClusterState } from '../../stacks/plan/plan-stack.ts';
import { isServiceStep } from '../../stacks/plan/step.ts';
import { collectInputs } from '../inputs/collect-inputs.ts';
import { type PreviewDeps, planInputs } from '../plan/preview-stack.ts';
import type { FollowDeps } from './deps.ts';
import { toSourceActor } from './rights.ts';
import type { GitSource } from './source.ts';

export type SyncedSpecsDeps = PreviewDeps &
  Pick<FollowDeps, 'repositories' | 'collectSource' | 'unsentFiles' | 'approvals'>;

/** Returns null if the version has expired, or if the server stores none. */
export const readStoredSpecs = async (
  history: StackHistory,
  { status }: GitSource,
): Promise<Map<string, ServiceSpec> | null> => {
  const version = findLastWritten(history);
  const content = version?.commit?.id === status.attempt?.commit.id ? await history.read(version) : null;
  return content && new Map(content.services.map(({ name, spec }) => [name, spec]));
};

/**
 * Plans the files at the head of the branch, which reads the whole cluster. Returns null if they are blocked.
 * @throws Failure if a read fails.
 */
export const planHeadSpecs = async (
  deps: SyncedSpecsDeps,
  source: GitSource,
): Promise<Map<string, ServiceSpec> | null> => {
  const { clusterId, stack, repositoryId } = source;
  const options = deps.unsentFiles.completeOptions(source);
  if (!options) return null;
  const reader = await deps.repositories.openHead(repositoryId);
  const repositoryVariables = deps.repositories.getVariables(repositoryId);
  const inputs = await collectInputs(deps, { reader, stack, options, repositoryVariables });
  if (inputs.status !== 'READY') return null;
  const actor = toSourceActor(deps, source);
  const { steps } = await planInputs(deps, {
    clusterId,
    state: await readClusterState(deps, clusterId, stack),
    inputs,
    caller: actor,
    deployer: actor,
    explainUnusable: () => null,
  });
  return new Map(
    steps.filter(isServiceStep).flatMap(({ name, desired }) => (desired ? [[name, desired] as const] : [])),
  );
};
