// A stack's service as a command creates it: with nothing that the file does not say.
import { isObject, type Json } from '../../../shared/json.ts';

const policy = { FailureAction: null, Monitor: null, MaxFailureRatio: null, Order: null };
const restart = { Condition: null, Delay: null, MaxAttempts: null };

const over = (nothing: Json, given: unknown): unknown => (isObject(given) ? { ...nothing, ...given } : given);

/**
 * Agents add docker's defaults of `service create` to a policy with some values. Later deployments replace the whole
 * specification, without them, so all tasks would restart. Null keeps a default out.
 */
export const asNewService = (spec: Json): Json => {
  const { TaskTemplate, UpdateConfig, RollbackConfig, ...rest } = spec;
  const task = TaskTemplate as Json;
  return {
    ...rest,
    TaskTemplate: {
      ...task,
      ...(task.RestartPolicy != null && { RestartPolicy: over(restart, task.RestartPolicy) }),
    },
    ...(UpdateConfig != null && { UpdateConfig: over(policy, UpdateConfig) }),
    ...(RollbackConfig != null && { RollbackConfig: over(policy, RollbackConfig) }),
  };
};
