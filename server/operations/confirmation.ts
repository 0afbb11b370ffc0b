// Decides which warnings a person confirms before a change.
import type { Warning } from './operation.ts';

/** Data would be left behind or replaced, or a service would stop although that was not requested. */
const confirmedCodes: ReadonlySet<string> = new Set(['GLOBAL_STOPS', 'LOCAL_DATA', 'UNPLACEABLE']);

export const requiresConfirmation = (warning: Warning): boolean =>
  warning.requiresConfirmation ?? confirmedCodes.has(warning.code);
