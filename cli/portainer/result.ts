// What the import does with one stack.

import { abbreviateList } from '../../shared/format-names.ts';
import type { OperationFieldsFragment, StackStepFieldsFragment } from '../generated/documents.ts';
import type { GitSource } from '../git/sources.ts';
import { getCause } from '../output/format-finding.ts';
import type { ActionOptions } from '../run-action.ts';
import type { Session } from '../session.ts';
import type { PortainerApi } from './api.ts';

export type ImportContext = {
  session: Session;
  portainer: PortainerApi;
  cluster: string;
  /** The stacks that followed git before the import. */
  gitSources: readonly GitSource[];
  options: ActionOptions;
};

export type ImportResult = {
  /**
   * `keep`: Skep has it already. `save`: stopped, and written to the output folder. `skip`: it needs attention.
   * `ignore`: not a stack of this swarm.
   */
  action: 'import' | 'keep' | 'save' | 'skip' | 'ignore';
  note: string;
};

export const skip = (note: string): ImportResult => ({ action: 'skip', note });

export const addNote = (result: ImportResult, note: string): ImportResult => ({
  ...result,
  note: result.note ? `${result.note}; ${note}` : note,
});

/** Says why an operation has not succeeded. */
export const describeOutcome = ({ id, failure }: OperationFieldsFragment): string =>
  failure ? getCause(failure) : `operation ${id} has not ended`;

type Step = Pick<StackStepFieldsFragment, 'action' | 'kind' | 'name' | 'changes' | 'restarts' | 'note'>;

const describeStep = ({ action, kind, name, changes, note }: Step): string => {
  const details = action === 'UPDATE' ? changes.map(({ path }) => path).join(', ') || note : null;
  const verb = action === 'KEEP' ? 'restart' : action.toLowerCase();
  return `${verb} ${kind.toLowerCase()} ${name}${details ? ` (${details})` : ''}`;
};

/** Names what a plan would change or restart, without values. Returns null if that is nothing. */
export const describeChanges = (steps: readonly Step[]): string | null => {
  const changes = steps.filter(({ action, restarts }) => action !== 'KEEP' || restarts > 0).map(describeStep);
  return changes.length === 0 ? null : abbreviateList(changes, 3).join(', ');
};
