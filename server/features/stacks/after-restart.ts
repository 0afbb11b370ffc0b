// Goes on with a deployment that an earlier process began. The stack files are gone with it, but its commands are stored:
// what was sent is waited for, and the rest has to be asked for again.
import { parseResult } from '../../../protocol/results.ts';
import { type PreviousCommand, toCommandFailure } from '../../hosts/agents/commands.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { interrupted } from '../../platform/failure.ts';
import { byName } from './by-name.ts';
import { awaitTasks, hasFailed, tasksTold } from './carry-out.ts';
import type { StacksDeps } from './checks.ts';
import { withImageOf } from './compare.ts';
import type { DeployPlan, Given } from './deployment.ts';
import { loginFor } from './images.ts';
import type { Step } from './plan.ts';
import type { Done } from './restore.ts';
import { restoreAll } from './restore-all.ts';

/** The steps for which nothing is sent. A service that is as the files want it is sent for its credentials, or if it is paused. */
export const keptOf = (
  { registries }: StacksDeps,
  clusterId: string,
  steps: readonly Step[],
  { credentials, judged }: Given,
): DeployPlan['kept'] => {
  const [current, desired] = [byName(judged?.present.services ?? []), byName(judged?.stack.services ?? [])];
  const isSent = (name: string): boolean => {
    const found = current.get(name) ?? null;
    const wanted = desired.get(name);
    return (
      wanted !== undefined &&
      (found?.isPaused ||
        loginFor(registries, clusterId, withImageOf(wanted.spec, found), found, credentials) !== null)
    );
  };
  return steps
    .filter(({ kind, name, does }) => does === 'KEEP' && !(kind === 'SERVICE' && isSent(name)))
    .map(({ kind, name }) => ({ kind, name }));
};

/** The last command of each target; `send` names them. */
const lastOf = (sent: readonly PreviousCommand[], { kind: of, name }: Target): PreviousCommand | undefined =>
  sent.findLast(
    ({ kind, step }) => kind.toUpperCase().endsWith(of) && `${step}:`.startsWith(`${kind}:${name}:`),
  );

const didOf = (kind: string): Done['did'] =>
  kind.startsWith('Create') ? 'CREATE' : kind.startsWith('Remove') ? 'REMOVE' : 'UPDATE';

const idOf = ({ kind, args, result }: PreviousCommand): string => {
  if (kind === 'CreateNetwork') return parseResult(kind, result).networkId;
  if (kind === 'CreateService' || kind === 'CreateSecret' || kind === 'CreateConfig')
    return parseResult(kind, result).id;
  return String(args.service ?? args.id);
};

export const goOnAfterRestart = async (deps: StacksDeps, run: Run, plan: DeployPlan): Promise<void> => {
  const sent = await deps.commands.listPrevious(run);
  plan.done = run.operation.targets.flatMap((target) => {
    const last = lastOf(sent, target);
    if (last?.outcome !== 'DONE') return [];
    target.id = idOf(last);
    return [{ kind: target.kind as Done['kind'], id: target.id, name: target.name, did: didOf(last.kind) }];
  });
  const told = tasksTold(run);
  const none: ReadonlySet<string> = new Set();
  await run.forEachTarget(
    async (target) => {
      const last = lastOf(sent, target);
      const unchanged =
        !last && plan.kept.some(({ kind, name }) => kind === target.kind && name === target.name);
      if (last ? last.failure?.code === 'EXPIRED' : !unchanged)
        throw interrupted(
          `the server restarted before it sent ${target.name}, and does not store stack files`,
        );
      if (last && last.outcome !== 'DONE') throw toCommandFailure(last);
      if (target.kind !== 'SERVICE' || last?.kind === 'RemoveService') return;
      await awaitTasks({ parts: deps, run, plan }, target, { known: none, earlier: none, unchanged }, told);
    },
    { parallel: true },
  );
  if (plan.rollbackOnFailure && hasFailed(run.operation)) await restoreAll(deps, run, plan);
};
