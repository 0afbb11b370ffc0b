// Describes the console's actions as values, so that one dialog can confirm any of them.

import type { TypedDocument } from '../../../client/document.ts';
import type { VerbTense } from '../../../shared/activity/verbs.ts';
import { type MutationName, mutations } from '../../../shared/generated/mutations.ts';
import type { Permission } from '../../../shared/permissions.ts';
import type { Guard } from '../../generated/documents.ts';
import type { LiveOperation } from '../live/store.ts';
import type { RequestFn } from '../live/transport.ts';
import type { PlaceFilter } from '../session/grants.ts';

/** The arguments that every mutation takes. */
type ActionArguments = {
  reason?: string | null;
  dryRun?: boolean | null;
  waitSeconds?: number | null;
  override?: Guard[] | null;
  idempotencyKey?: string | null;
};

export type ActionMutation<Input> = TypedDocument<{ act: LiveOperation }, { input: Input & ActionArguments }>;

/**
 * An action that is ready to run. Its input is complete except for the arguments that the dialog collects.
 */
export type Action = {
  /** The label in the menu and the dialog, such as `Drain`. */
  title: string;
  /** What the action applies to, such as `worker-1` or `3 nodes`. */
  subject: string;
  /**
   * Replaces the title and the subject in the heading of the dialog, if they do not make a sentence. A function
   * receives the latest dry run, which has the names of the targets.
   */
  question?: string | ((dryRun: LiveOperation | null) => string);
  /** A one-sentence description of the action's effect. */
  meaning: string;
  /** The required permission, or null if only the server can determine it. */
  permission: Permission | null;
  /** Where the permission is needed. Without places, the dry run finds out whether the viewer has it there. */
  places?: readonly PlaceFilter[];
  /** Identifies the input. The dialog repeats the dry run when the key changes. */
  key: string;
  /** Runs the mutation with the dialog's arguments. With `dryRun`, nothing is changed. */
  run: (args: ActionArguments) => Promise<LiveOperation>;
  /** Text that the user must type to confirm, such as the hostname of the node to destroy. */
  confirm?: string | null;
  /** Whether its button is red also without a risk to accept. By default, it is if `confirm` is set. */
  isRisky?: boolean;
  /** Replaces the mutation's name and targets in the message about its progress. */
  phrases?: Record<VerbTense, string>;
  /** Whether `run` sends several mutations, so that a refusal can follow a change. */
  isMultiStep?: boolean;
  /** The codes of warnings that `run` leaves out of a dry run, because the dialog shows them in its own way. */
  listOtherShownCodes?: (dryRun: LiveOperation) => readonly string[];
};

export const formatQuestion = ({ title, subject, question }: Action, dryRun: LiveOperation | null): string =>
  `${(typeof question === 'function' ? question(dryRun) : question) ?? `${title} ${subject}`.trim()}?`;

/** The codes of the warnings that the user has seen before submitting. */
export const listShownCodes = (action: Action, dryRun: LiveOperation | null): string[] =>
  dryRun
    ? [
        ...dryRun.warnings.map(({ code }) => code),
        ...dryRun.guards.map(({ guard }) => guard),
        ...(action.listOtherShownCodes?.(dryRun) ?? []),
      ]
    : [];

/** Whether only guards refused the operation. An operator can override them with a reason. */
export const isOverridable = ({ state, guards }: LiveOperation): boolean =>
  state === 'REFUSED' && guards.length > 0;

/** The mutation of an action's document has the alias `act`. A newer server can suggest one that is not in the table. */
export const findPermission = (document: object): Permission | null =>
  mutations[/\bact: (\w+)/.exec(String(document))?.[1] as MutationName]?.permission ?? null;

/** Creates an action from a mutation and its input. It requires the mutation's permission, unless `details` has one. */
export const createAction = <Input extends object>(
  request: RequestFn,
  document: ActionMutation<Input>,
  input: Input,
  details: Pick<Action, 'title' | 'subject' | 'question' | 'meaning' | 'places' | 'confirm' | 'isRisky'> &
    Partial<Pick<Action, 'permission'>>,
): Action => ({
  permission: findPermission(document),
  ...details,
  key: JSON.stringify(input),
  run: async (args) => (await request(document, { input: { ...input, ...args } })).act,
});
