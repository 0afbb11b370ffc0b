// Turns a repeated --action into a filter of the audit log or of operations.
import type { AuditAction } from './generated/documents.ts';

/** Only `action` also takes the name of a denied query, and suggests a similar name for a wrong one. */
export const toActionFilter = (
  names: readonly string[] = [],
): { action?: string; actions?: AuditAction[] } => {
  const [action, ...others] = names;
  if (action === undefined) return {};
  return others.length === 0 ? { action } : { actions: names as AuditAction[] };
};
