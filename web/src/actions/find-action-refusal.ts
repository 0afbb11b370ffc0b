// Checks with a dry run whether an action is currently possible. Menus use this.

import { RequestError } from '../live/transport.ts';
import { type Action, isOverridable } from './action.ts';

/** @returns why the action is refused, or null if it is possible, even if only by overriding a guard. */
export const findActionRefusal = async (action: Action): Promise<string | null> => {
  try {
    const result = await action.run({ dryRun: true });
    if (result.state === 'SUCCEEDED' || isOverridable(result)) return null;
    const { failure } = result.targets.find((target) => target.failure) ?? result;
    return failure?.title ?? 'This is not possible now.';
  } catch (error) {
    if (error instanceof RequestError) return error.message;
    throw error;
  }
};
