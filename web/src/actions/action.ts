// What the console can do, as values: one dialog asks for all of them.

import type { TypedDocument } from '../../../client/document.ts';
import type { Guard } from '../../generated/documents.ts';
import type { LiveOperation } from '../live/store.ts';
import type { Ask } from '../live/transport.ts';

/** The arguments that every mutation takes. */
export type ActionArguments = {
  reason?: string | null;
  dryRun?: boolean | null;
  waitSeconds?: number | null;
  override?: Guard[] | null;
  idempotencyKey?: string | null;
};

export type ActionMutation<Input> = TypedDocument<{ act: LiveOperation }, { input: Input & ActionArguments }>;

/** One act, ready to be asked for: its input is complete but for what the dialog asks. */
export type Action = {
  /** Of the menu and the dialog: `Drain`. */
  title: string;
  /** Upon what: `worker-1`, `3 nodes`. */
  subject: string;
  /** What it means, in a sentence. */
  meaning: string;
  /** Null: only the server knows. */
  permission: string | null;
  /** Other text: another act, whose dry run is asked for anew. */
  key: string;
  /** Runs the mutation with the dialog's arguments; with dryRun nothing is done. */
  run: (asked: ActionArguments) => Promise<LiveOperation>;
  /** To be typed before it is done: the hostname of what is destroyed. */
  confirm?: string | null;
};

/** Refused by guards, which an operator may override with a reason, and by nothing else. */
export const isOverridable = ({ state, guards }: LiveOperation): boolean =>
  state === 'REFUSED' && guards.length > 0;

/** An act upon one mutation's input. */
export const createAction = <Input extends object>(
  ask: Ask,
  document: ActionMutation<Input>,
  input: Input,
  about: Pick<Action, 'title' | 'subject' | 'meaning' | 'permission' | 'confirm'>,
): Action => ({
  ...about,
  key: JSON.stringify(input),
  run: async (asked) => (await ask(document, { input: { ...input, ...asked } })).act,
});
