// Redacts an operation for storage. The sensitive values of its plan exist only in the memory of the process
// that accepted it.
import { redact, redactFields } from '../../shared/redact.ts';
import type { Operation } from './operation.ts';

/**
 * Resuming and undoing send parts of `plan` and `changes` to an engine, so only their sensitive fields are
 * masked and all other text stays exact.
 */
export const redactOperation = ({ plan, changes, ...rest }: Operation): Operation => ({
  ...redact(rest),
  plan: redactFields(plan),
  changes: redactFields(changes),
});
