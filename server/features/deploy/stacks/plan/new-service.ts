// Prepares a stack's service spec for creation, so that it contains only what the file declares.
import { isObject, type Json } from '../../../../../shared/json.ts';

const nullUpdatePolicy = { FailureAction: null, Monitor: null, MaxFailureRatio: null, Order: null };
const nullRestartPolicy = { Condition: null, Delay: null, MaxAttempts: null };

const withNulls = (nulls: Json, value: unknown): unknown =>
  isObject(value) ? { ...nulls, ...value } : value;

/**
 * Agents add the defaults of `docker service create` to a partial policy. A later deployment replaces the
 * whole spec without them, which would restart all tasks. An explicit null suppresses a default.
 */
export const toCreateSpec = (spec: Json): Json => {
  const { TaskTemplate, UpdateConfig, RollbackConfig, ...rest } = spec;
  const task = TaskTemplate as Json;
  return {
    ...rest,
    TaskTemplate: {
      ...task,
      ...(task.RestartPolicy != null && { RestartPolicy: withNulls(nullRestartPolicy, task.RestartPolicy) }),
    },
    ...(UpdateConfig != null && { UpdateConfig: withNulls(nullUpdatePolicy, UpdateConfig) }),
    ...(RollbackConfig != null && { RollbackConfig: withNulls(nullUpdatePolicy, RollbackConfig) }),
  };
};
