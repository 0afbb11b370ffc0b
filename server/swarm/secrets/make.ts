// One more secret or config in a swarm: the command with its value, and the reads until a manager lists it.
import type { Completion } from '../../hosts/agents/commands.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { Failure, interrupted } from '../../platform/failure.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import type { ObjectDeps } from '../clusters/managers/query-manager.ts';
import { type Kept, type KeptKind, keptKinds, readKept } from './secret-or-config.ts';

/** Never the value: that is in `run.given.value`, in base64, while the process lives that was asked. */
export type Making = {
  cluster: string;
  name: string;
  labels: readonly { key: string; value: string }[];
  /** Names of plugins; absent in plans of earlier versions. */
  driver?: string | null;
  templateDriver?: string | null;
};

/** What makes one of the kind. */
export const createCommands = { SECRET: 'CreateSecret', CONFIG: 'CreateConfig' } as const;

const observe = async (
  deps: ObjectDeps,
  kind: KeptKind,
  run: Run,
  { cluster, name, labels }: Making,
  id: string | null,
): Promise<Kept> => {
  const { singular, all } = keptKinds[kind];
  const seen = await waitUntilObserved(
    run,
    async () =>
      (await readKept(deps, kind, cluster, true)).kept.find((each) =>
        id === null ? each.name === name : each.id === id,
      ),
    () =>
      new Failure(
        id === null ? 'OUTCOME_UNKNOWN' : 'NOT_OBSERVED',
        `the ${singular} did not appear in time`,
        `list ${all}, then decide`,
      ),
  );
  run.changed(seen.id, [
    { path: 'name', old: null, new: name },
    ...labels.map(({ key, value }) => ({ path: `labels.${key}`, old: null, new: value })),
  ]);
  return seen;
};

/**
 * After a restart the value is gone. The command is sent without: an agent that has it in its journal tells what became
 * of it then, and any other engine refuses to keep nothing.
 */
const send = async (
  deps: ObjectDeps,
  kind: KeptKind,
  run: Run,
  { cluster, name, labels, driver, templateDriver }: Making,
  tell: (detail: string) => void,
): Promise<Completion<'CreateSecret' | 'CreateConfig'>> => {
  const { value } = run.secrets;
  const spec = {
    ...(driver && { Driver: { Name: driver } }),
    ...(templateDriver && { Templating: { Name: templateDriver } }),
  };
  const isPlain = Object.keys(spec).length === 0;
  const body = { kind: createCommands[kind], name, value: value ?? '', labels, ...(!isPlain && { spec }) };
  // Earlier agents would leave out what they do not know.
  const needs = isPlain ? [] : ['ReplaceService'];
  try {
    return await changeThroughManager(deps, run, cluster, { step: 'create', body, needs }, tell);
  } catch (error) {
    if (value === undefined && error instanceof Failure && error.code === 'INVALID_ARGUMENT')
      throw interrupted(
        `the server restarted before it created the ${keptKinds[kind].singular}, and does not store the value`,
      );
    throw error;
  }
};

/**
 * Makes it and waits until a manager lists it; the target has its id then.
 * @throws Failure of the engine, INTERRUPTED, NOT_OBSERVED, OUTCOME_UNKNOWN
 */
export const makeKept = async (
  deps: ObjectDeps,
  kind: KeptKind,
  run: Run,
  target: Target,
  making: Making,
): Promise<void> => {
  const { outcome, result } = await run.step('create', null, (tell) => send(deps, kind, run, making, tell));
  const id = outcome === 'DONE' ? result.id : null;
  target.id = id;
  target.id = (await run.step('observe', id, () => observe(deps, kind, run, making, id))).id;
};
