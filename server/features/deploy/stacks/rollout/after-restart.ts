// Resumes a deployment that an earlier process started. The values of its secrets and the caller's credentials
// are lost, but the commands are stored: this waits for those that were sent, and the rest must be deployed again.
import { parseResult } from '../../../../../protocol/results.ts';
import { toCommandFailure } from '../../../../hosts/agents/command-result.ts';
import type { PreviousCommand } from '../../../../hosts/agents/commands.ts';
import type { Run } from '../../../../operations/action.ts';
import type { Target } from '../../../../operations/operation.ts';
import type { Database } from '../../../../platform/database/database.ts';
import { ignoreFailure, interrupted } from '../../../../platform/failure.ts';
import { confirmServices } from '../../../../swarm/services/rollout/confirm-services.ts';
import type { RolloutGroup } from '../../../../swarm/services/rollout/converge.ts';
import type { VersionContent } from '../../../../swarm/versions/version.ts';
import { indexByName } from '../by-name.ts';
import type { AppliedChange, DeployPlan } from '../deployment.ts';
import { readStackHistory } from '../history.ts';
import type { StacksDeps } from '../plan/checks.ts';
import { isServiceStep } from '../plan/step.ts';
import { updateReport } from '../report.ts';
import type { RollbackTarget } from '../rollback/plan-rollback.ts';
import { readRolledBackIds, toPreviousSpecsTarget } from '../rollback/previous-specs.ts';
import { rollBackFailedDeployment } from '../rollback/rollback-on-failure.ts';
import { createNetworkNameResolver, readStackState, type StackState } from '../stack-state.ts';
import { toResolvedContent } from '../version-content.ts';
import { createEarlyVerdicts } from './early-verdict.ts';
import { getDeployDeadline, toDeploymentOutcome } from './execute-deployment.ts';
import { awaitTasks, createTaskProgress, isFailedTarget } from './execute-steps.ts';
import { pruneLast } from './prune.ts';
import { failIfReplaced, failIfStopped } from './replaced-services.ts';

/** Finds a target's last command by the step name that `sendDeployCommand` assigns. */
const findLastCommand = (
  sent: readonly PreviousCommand[],
  { kind: targetKind, name }: Target,
): PreviousCommand | undefined =>
  sent.findLast(
    ({ kind, step }) => kind.toUpperCase().endsWith(targetKind) && `${step}:`.startsWith(`${kind}:${name}:`),
  );

const toChangeType = (kind: string): AppliedChange['did'] =>
  kind.startsWith('Create') ? 'CREATE' : kind.startsWith('Remove') ? 'REMOVE' : 'UPDATE';

const getObjectId = ({ kind, args, result }: PreviousCommand): string => {
  if (kind === 'CreateNetwork') return parseResult(kind, result).networkId;
  if (kind === 'CreateService' || kind === 'CreateSecret' || kind === 'CreateConfig')
    return parseResult(kind, result).id;
  return String(args.service ?? args.id);
};

/** Others may have deployed while the server was down. */
const failReplacedTargets = async (
  deps: StacksDeps,
  { clusterId, stack, done, kept, detach }: DeployPlan,
  targets: readonly Target[],
  content: VersionContent,
): Promise<void> => {
  const current = await readStackState(deps, clusterId, stack).catch(ignoreFailure);
  if (!current) return;
  const [stored, live] = [indexByName(content.services), indexByName(current.services)];
  const applied = indexByName([...done, ...kept].filter(({ kind }) => kind === 'SERVICE'));
  const written = indexByName(done);
  const networkName = createNetworkNameResolver(current);
  for (const target of targets.filter(({ name, state }) => state === 'SUCCEEDED' || applied.has(name))) {
    const [desired, deployed] = [stored.get(target.name), live.get(target.name)];
    if (!desired || !deployed) continue;
    failIfReplaced(target, desired.spec, deployed, networkName);
    if (!detach && written.has(target.name)) failIfStopped(target, desired.spec, deployed);
  }
};

export const resumeAfterRestart = async (
  deps: StacksDeps & { db: Database },
  run: Run,
  plan: DeployPlan,
): Promise<void> => {
  const sent = await deps.commands.listPrevious(run);
  const { id: operationId, targets } = run.operation;
  const changedByOthers = new Set(plan.done.filter(({ isChanged }) => isChanged).map(({ id }) => id));
  // A write that only renews credentials or resumes an update leaves no previous spec to return to.
  const rewritten = new Set(plan.rewritten);
  plan.done = targets.flatMap((target) => {
    const lastCommand = findLastCommand(sent, target);
    if (lastCommand?.outcome !== 'DONE') return [];
    const id = getObjectId(lastCommand);
    target.id = id;
    if (target.kind === 'SERVICE' && rewritten.has(target.name)) return [];
    const change = {
      kind: target.kind as AppliedChange['kind'],
      id,
      name: target.name,
      did: toChangeType(lastCommand.kind),
    };
    return [{ ...change, ...(changedByOthers.has(id) && { isChanged: true }) }];
  });
  const onProgress = createTaskProgress(run);
  const deadline = getDeployDeadline(run, plan);
  const group: RolloutGroup = new Map();
  const prunedLast = new Set(plan.prunedLast);
  const isUnpruned = (target: Target): boolean =>
    target.kind === 'SERVICE' && prunedLast.has(target.name) && !findLastCommand(sent, target);
  const isAwaited = (target: Target): boolean =>
    target.kind === 'SERVICE' &&
    !isUnpruned(target) &&
    findLastCommand(sent, target)?.kind !== 'RemoveService';
  const createEarlyVerdict = plan.rollbackOnFailure ? createEarlyVerdicts(run, targets) : undefined;
  const changes = indexByName(plan.done.filter(isServiceStep));
  const isTakingOver = plan.done.some(({ did }) => did === 'REMOVE');
  const resumeTarget = async (target: Target): Promise<void> => {
    const lastCommand = findLastCommand(sent, target);
    const unchanged =
      !lastCommand && plan.kept.some(({ kind, name }) => kind === target.kind && name === target.name);
    if (lastCommand ? lastCommand.failure?.code === 'EXPIRED' : !unchanged)
      throw interrupted(`the server restarted before it sent ${target.name}`);
    if (lastCommand && lastCommand.outcome !== 'DONE') throw toCommandFailure(lastCommand);
    if (!isAwaited(target)) return;
    const did = changes.get(target.name)?.did;
    const earlyVerdict = createEarlyVerdict?.(target.name, {
      isWritten: did !== undefined,
      isNew: did === 'CREATE',
      replacedTasks: did === 'UPDATE' || isTakingOver ? 1 : 0,
    });
    await awaitTasks(
      { deps, run, plan, deadline },
      target,
      { previousTaskIds: new Set(), unchanged, group, earlyVerdict },
      onProgress,
    );
  };
  await Promise.all(
    targets.filter((target) => !isUnpruned(target)).map((target) => run.runTarget(target, resumeTarget)),
  );
  if (deadline && !plan.restored)
    await confirmServices(deps.services, run, {
      clusterId: plan.clusterId,
      deadline,
      targets: targets.filter(isAwaited),
      group,
    });

  const history = await readStackHistory(deps.versions, plan.clusterId, plan.stack);
  const version = history.versions.find(
    (item) => item.operationId === operationId && item.cause === 'DEPLOY',
  );
  const deployed = version?.outcome === 'IN_PROGRESS' ? await history.read(version) : null;
  if (deployed && !plan.restored) await failReplacedTargets(deps, plan, targets.filter(isAwaited), deployed);
  await pruneLast(
    { deps, run, plan, targets, done: plan.done, current: { services: [] } },
    targets.filter(isUnpruned),
  );
  if (version?.outcome === 'IN_PROGRESS') {
    const resolved = deployed ? toResolvedContent(deployed, targets, new Map()) : undefined;
    await deps.versions.finish(version, toDeploymentOutcome(targets, plan), resolved);
    updateReport(run, { version: version.number });
  }
  // The server may have stopped before it saved the earlier state.
  const from = history.versions.find(({ number }) => number === plan.fromVersion);
  plan.fromVersion = from?.number ?? null;
  if (!plan.rollbackOnFailure || !targets.some(isFailedTarget)) return;
  const findTarget = async (current: StackState): Promise<RollbackTarget> => {
    const content = await history.read(from);
    if (from && content) return { number: from.number, content };
    const rolledBack = new Set(await readRolledBackIds(deps.db, operationId));
    for (const { id, name } of plan.done.filter(({ did }) => did === 'REMOVE'))
      run.warn({
        code: 'NOT_RESTORED',
        message: `${name} was removed, and its spec is not stored`,
        target: id,
      });
    return toPreviousSpecsTarget(
      plan.stack,
      current,
      plan.done.filter(({ id }) => !rolledBack.has(id)),
    );
  };
  await rollBackFailedDeployment(deps, run, plan, findTarget, sent.length);
};
