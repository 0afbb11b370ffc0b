// Resumes a deployment that an earlier process started. The stack files are lost, but the commands are
// stored: this waits for those that were sent, and the rest must be deployed again.
import { parseResult } from '../../../protocol/results.ts';
import { toCommandFailure } from '../../hosts/agents/command-result.ts';
import type { PreviousCommand } from '../../hosts/agents/commands.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { interrupted } from '../../platform/failure.ts';
import { indexByName } from './by-name.ts';
import type { StacksDeps } from './checks.ts';
import { withDeployedImage } from './compare.ts';
import type { DeployInput, DeployPlan } from './deployment.ts';
import { awaitTasks, createTaskProgress, hasFailedTarget } from './execute-deployment.ts';
import { getRegistryAuth } from './images.ts';
import type { StackStep } from './plan.ts';
import type { AppliedChange } from './restore.ts';
import { rollBackDeployment } from './restore-all.ts';

/**
 * Lists the steps for which nothing is sent. An unchanged service is still sent if it has registry
 * credentials or its update is paused.
 */
export const listUnchangedSteps = (
  { registries }: StacksDeps,
  clusterId: string,
  steps: readonly StackStep[],
  { credentials, validated }: DeployInput,
): DeployPlan['kept'] => {
  const [current, desired] = [
    indexByName(validated?.current.services ?? []),
    indexByName(validated?.stack.services ?? []),
  ];
  const willBeSent = (name: string): boolean => {
    const existing = current.get(name) ?? null;
    const desiredService = desired.get(name);
    return (
      desiredService !== undefined &&
      (existing?.isPaused ||
        getRegistryAuth(
          registries,
          clusterId,
          withDeployedImage(desiredService.spec, existing),
          existing,
          credentials,
        ) !== null)
    );
  };
  return steps
    .filter(({ kind, name, does }) => does === 'KEEP' && !(kind === 'SERVICE' && willBeSent(name)))
    .map(({ kind, name }) => ({ kind, name }));
};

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

export const resumeAfterRestart = async (deps: StacksDeps, run: Run, plan: DeployPlan): Promise<void> => {
  const sent = await deps.commands.listPrevious(run);
  plan.done = run.operation.targets.flatMap((target) => {
    const lastCommand = findLastCommand(sent, target);
    if (lastCommand?.outcome !== 'DONE') return [];
    target.id = getObjectId(lastCommand);
    return [
      {
        kind: target.kind as AppliedChange['kind'],
        id: target.id,
        name: target.name,
        did: toChangeType(lastCommand.kind),
      },
    ];
  });
  const onProgress = createTaskProgress(run);
  const noTasks: ReadonlySet<string> = new Set();
  await run.forEachTarget(
    async (target) => {
      const lastCommand = findLastCommand(sent, target);
      const unchanged =
        !lastCommand && plan.kept.some(({ kind, name }) => kind === target.kind && name === target.name);
      if (lastCommand ? lastCommand.failure?.code === 'EXPIRED' : !unchanged)
        throw interrupted(
          `the server restarted before it sent ${target.name}, and does not store stack files`,
        );
      if (lastCommand && lastCommand.outcome !== 'DONE') throw toCommandFailure(lastCommand);
      if (target.kind !== 'SERVICE' || lastCommand?.kind === 'RemoveService') return;
      await awaitTasks({ deps, run, plan }, target, { previousTaskIds: noTasks, unchanged }, onProgress);
    },
    { parallel: true },
  );
  if (plan.rollbackOnFailure && hasFailedTarget(run.operation)) await rollBackDeployment(deps, run, plan);
};
