// Creates a secret or config: sends the command with its value, then polls until a manager lists it.

import { capabilities } from '../../../protocol/capabilities.ts';
import type { Completion } from '../../hosts/agents/command-result.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { Failure, interrupted } from '../../platform/failure.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import type { ObjectDeps } from '../clusters/managers/query-manager.ts';
import {
  readSecretsOrConfigs,
  type SecretOrConfig,
  type SecretOrConfigKind,
  secretOrConfigKinds,
} from './secret-or-config.ts';

/**
 * Never contains the value. That is in `run.secrets.value` (base64), and only in the process that received
 * the request.
 */
export type CreatePlan = {
  cluster: string;
  name: string;
  labels: readonly { key: string; value: string }[];
  /** Plugin names. They are absent in plans from earlier versions. */
  driver?: string | null;
  templateDriver?: string | null;
};

/** The create command for each kind. */
export const createCommands = { SECRET: 'CreateSecret', CONFIG: 'CreateConfig' } as const;

const observe = async (
  deps: ObjectDeps,
  kind: SecretOrConfigKind,
  run: Run,
  { cluster, name, labels }: CreatePlan,
  id: string | null,
): Promise<SecretOrConfig> => {
  const { singular, plural } = secretOrConfigKinds[kind];
  const observed = await waitUntilObserved(
    run,
    async () =>
      (await readSecretsOrConfigs(deps, kind, cluster, true)).kept.find((item) =>
        id === null ? item.name === name : item.id === id,
      ),
    () =>
      new Failure(
        id === null ? 'OUTCOME_UNKNOWN' : 'NOT_OBSERVED',
        `the ${singular} did not appear in time`,
        `list ${plural}, then decide`,
      ),
  );
  run.changed(observed.id, [
    { path: 'name', old: null, new: name },
    ...labels.map(({ key, value }) => ({ path: `labels.${key}`, old: null, new: value })),
  ]);
  return observed;
};

/**
 * After a restart the value is lost, so the command is sent without it. An agent that has the command in its
 * journal returns the earlier result, and any other engine rejects the empty value.
 */
const send = async (
  deps: ObjectDeps,
  kind: SecretOrConfigKind,
  run: Run,
  { cluster, name, labels, driver, templateDriver }: CreatePlan,
  setDetail: (detail: string) => void,
): Promise<Completion<'CreateSecret' | 'CreateConfig'>> => {
  const { value } = run.secrets;
  const spec = {
    ...(driver && { Driver: { Name: driver } }),
    ...(templateDriver && { Templating: { Name: templateDriver } }),
  };
  const isPlain = Object.keys(spec).length === 0;
  const body = { kind: createCommands[kind], name, value: value ?? '', labels, ...(!isPlain && { spec }) };
  const needs = isPlain ? [] : [capabilities.objectSpecs];
  try {
    return await changeThroughManager(deps, run, cluster, { step: 'create', body, needs }, setDetail);
  } catch (error) {
    if (value === undefined && error instanceof Failure && error.code === 'INVALID_ARGUMENT')
      throw interrupted(
        `the server restarted before it created the ${secretOrConfigKinds[kind].singular}, and does not store the value`,
      );
    throw error;
  }
};

/**
 * Creates the object, waits until a manager lists it, and sets the target's id.
 * @throws Failure from the engine, INTERRUPTED, NOT_OBSERVED, OUTCOME_UNKNOWN
 */
export const createSecretOrConfig = async (
  deps: ObjectDeps,
  kind: SecretOrConfigKind,
  run: Run,
  target: Target,
  plan: CreatePlan,
): Promise<void> => {
  const { outcome, result } = await run.step('create', null, (setDetail) =>
    send(deps, kind, run, plan, setDetail),
  );
  const id = outcome === 'DONE' ? result.id : null;
  target.id = id;
  target.id = (await run.step('observe', id, () => observe(deps, kind, run, plan, id))).id;
};
