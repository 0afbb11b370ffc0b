// Removes a service, secret, config or network, and waits while its last tasks still use it.
import type { CommandBody } from '../../../protocol/commands.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import { changeThroughManager } from '../../swarm/clusters/managers/change-through-manager.ts';
import type { ManagerDeps } from '../../swarm/clusters/managers/query-manager.ts';

/** A network is free when the last task on it has ended. */
const endingMs = 120_000;
const againMs = 1_000;

const bodyOf = ({ kind, id }: Pick<Target, 'kind' | 'id'>): CommandBody => {
  const ref = id ?? '';
  if (kind === 'SERVICE') return { kind: 'RemoveService', service: ref };
  if (kind === 'SECRET') return { kind: 'RemoveSecret', secret: ref };
  return kind === 'CONFIG' ? { kind: 'RemoveConfig', config: ref } : { kind: 'RemoveNetwork', network: ref };
};

export const removeOne = (
  deps: ManagerDeps,
  run: Run,
  clusterId: string,
  target: Pick<Target, 'kind' | 'id' | 'name'>,
): Promise<void> =>
  run.step('remove', target.id, async (tell) => {
    let why: unknown = null;
    let tried = 0;
    const isGone = await waitFor(
      run,
      async () => {
        tried += 1;
        const change = { step: `remove:${target.id}:${tried}`, body: bodyOf(target) };
        try {
          const { outcome } = await changeThroughManager(deps, run, clusterId, change, tell);
          return outcome === 'DONE' ? true : null;
        } catch (error) {
          if (!(error instanceof Failure) || !/in use|active endpoints/.test(error.message)) throw error;
          tell(error.message);
          why = error;
          return null;
        }
      },
      { timeoutMs: endingMs, intervalMs: againMs },
    );
    if (!isGone)
      throw why ?? new Failure('OUTCOME_UNKNOWN', `${target.name} may still exist`, 'run the command again');
    run.changed(target.id ?? '', [{ path: 'listed', old: true, new: false }]);
  });
