// Actions with a value that is kept nowhere. The dry run gets as many zeros instead.
import type { Action, ActionMutation } from '../actions/action.ts';
import type { RequestFn } from '../live/transport.ts';

/** As the server counts it: in bytes. */
export const sizeOf = (value: string): number => new TextEncoder().encode(value).length;

/** A value, and how often it was edited: the action’s key has only the second. */
export type Given = { value: string; edits: number };

/** @param onSent the value is not needed any longer */
export const createValueAction = <Input extends object>(
  request: RequestFn,
  document: ActionMutation<Input & { value: string }>,
  input: Input,
  { value, edits }: Given,
  onSent: () => void,
  about: Pick<Action, 'title' | 'subject' | 'meaning' | 'permission'>,
): Action => ({
  ...about,
  key: JSON.stringify([input, edits]),
  run: async (asked) => {
    // The dry run checks the size. The value is sent once, when it counts.
    const sent = asked.dryRun ? '0'.repeat(sizeOf(value)) : value;
    const { act } = await request(document, { input: { ...input, value: sent, ...asked } });
    if (!asked.dryRun) onSent();
    return act;
  },
});
