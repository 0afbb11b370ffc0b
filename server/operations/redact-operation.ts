// An operation as it is stored. Only the process that accepted it has the sensitive values of its plan, in memory.
import { redact, redactFields } from '../../shared/redact.ts';
import type { Operation } from './operation.ts';

/** A resumed operation and an undo send parts of plan and changes to an engine, so their other text stays exact. */
export const redactOperation = ({ plan, changes, ...rest }: Operation): Operation => ({
  ...redact(rest),
  plan: redactFields(plan),
  changes: redactFields(changes),
});
