// Removes a service, secret, config or network, retrying while its last tasks still use it.
import type { CommandBody } from '../../../../../protocol/commands.ts';
import type { Run } from '../../../../operations/action.ts';
import type { Target } from '../../../../operations/operation.ts';
import { waitFor } from '../../../../operations/wait.ts';
import { Failure } from '../../../../platform/failure.ts';
import { changeThroughManager } from '../../../../swarm/clusters/managers/change-through-manager.ts';
import type { ManagerDeps } from '../../../../swarm/clusters/managers/query-manager.ts';

/** A network can be removed only after its last task has ended. */
const inUseTimeoutMs = 120_000;
const retryIntervalMs = 1_000;

const toRemoveCommand = ({ kind, id }: Pick<Target, 'kind' | 'id'>): CommandBody => {
  const ref = id ?? '';
  if (kind === 'SERVICE') return { kind: 'RemoveService', service: ref };
  if (kind === 'SECRET') return { kind: 'RemoveSecret', secret: ref };
  return kind === 'CONFIG' ? { kind: 'RemoveConfig', config: ref } : { kind: 'RemoveNetwork', network: ref };
};

export const removeStackObject = (
  deps: ManagerDeps,
  run: Run,
  clusterId: string,
  target: Pick<Target, 'kind' | 'id' | 'name'>,
): Promise<void> =>
  run.step('remove', target.id, async (report) => {
    let lastError: unknown = null;
    let attempt = 0;
    const isGone = await waitFor(
      run,
      async () => {
        attempt += 1;
        const change = { step: `remove:${target.id}:${attempt}`, body: toRemoveCommand(target) };
        try {
          const { outcome } = await changeThroughManager(deps, run, clusterId, change, report);
          return outcome === 'DONE' ? true : null;
        } catch (error) {
          if (!(error instanceof Failure) || !/in use|active endpoints/.test(error.message)) throw error;
          report(error.message);
          lastError = error;
          return null;
        }
      },
      { timeoutMs: inUseTimeoutMs, intervalMs: retryIntervalMs },
    );
    if (!isGone)
      throw (
        lastError ?? new Failure('OUTCOME_UNKNOWN', `${target.name} may still exist`, 'run the command again')
      );
    run.changed(target.id ?? '', [{ path: 'listed', old: true, new: false }]);
  });
