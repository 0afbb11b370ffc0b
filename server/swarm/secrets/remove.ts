// removeSecret and removeConfig: of one that no service uses any more.

import * as z from 'zod';
import type { CommandBody } from '../../../protocol/commands.ts';
import { defineAction, type Run } from '../../operations/action.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import { findWritableCluster, getWritableCluster } from '../clusters/find.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { canQueryManager, type ObjectDeps } from '../clusters/managers/query-manager.ts';
import { listServiceNames } from '../clusters/object-rules/visible-names.ts';
import { findKept, type KeptKind, keptKinds, readKept, usersOf } from './secret-or-config.ts';

const ref = z.string().trim().min(1);
const inputs = {
  SECRET: z.object({ cluster: z.string().min(1), secret: ref }),
  CONFIG: z.object({ cluster: z.string().min(1), config: ref }),
};
type Input = { cluster: string; secret?: string; config?: string };

/** Removes it and waits until no manager lists it. @throws Failure of the engine, OUTCOME_UNKNOWN */
export const dropKept = async (
  deps: ObjectDeps,
  kind: KeptKind,
  run: Run,
  cluster: string,
  id: string,
): Promise<void> => {
  const { singular, all } = keptKinds[kind];
  const body: CommandBody =
    kind === 'SECRET' ? { kind: 'RemoveSecret', secret: id } : { kind: 'RemoveConfig', config: id };
  await run.step('remove', id, (tell) =>
    changeThroughManager(deps, run, cluster, { step: 'remove', body }, tell),
  );
  await run.step('observe', id, async () => {
    await waitUntilObserved(
      run,
      async () => !(await readKept(deps, kind, cluster, true)).kept.some((each) => each.id === id),
      () => new Failure('OUTCOME_UNKNOWN', `the ${singular} still exists`, `list ${all}, then decide`),
    );
    run.changed(id, [{ path: 'listed', old: true, new: false }]);
  });
};

export const removeKeptAction = (deps: ObjectDeps, kind: KeptKind) => {
  const { singular, all } = keptKinds[kind];
  const refOf = (input: Input): string => input[singular] ?? '';
  return defineAction({
    name: `remove${singular.charAt(0).toUpperCase()}${singular.slice(1)}`,
    permission: `${singular}:write`,
    input: inputs[kind] as z.ZodType<Input>,
    namedTargets: (input) => [{ kind, name: refOf(input) }],
    resolve: async (input, requester) => {
      const { cluster } = input;
      findWritableCluster(deps, cluster, requester);
      const { id, name } = findKept(kind, (await readKept(deps, kind, cluster, true)).kept, refOf(input));
      return {
        clusterId: cluster,
        plan: { cluster, id, name },
        targets: [{ kind, id, name }],
        locks: [`${singular}:${cluster}:${name}`],
      };
    },
    isReachable: ({ cluster }) => canQueryManager(deps, cluster),
    validate: async ({ cluster, id, name }, operation) => {
      getWritableCluster(deps, cluster);
      const { kept, services } = await readKept(deps, kind, cluster);
      if (!kept.some((each) => each.id === id))
        throw new Failure('NOT_FOUND', `${singular} ${name} no longer exists`, `list ${all}`);
      const users = usersOf(services, id);
      if (users.length > 0)
        throw new Failure(
          'IN_USE',
          `${singular} ${name} is in use by ${listServiceNames(deps, operation, users)}`,
          'remove it from these services, or remove the services',
        );
    },
    execute: (run, { cluster, id }) => run.forEachTarget(() => dropKept(deps, kind, run, cluster, id)),
  });
};
