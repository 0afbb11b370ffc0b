// Says which risk the code of a safety check or warning stands for, so that a dialog states each risk once.

import { dataWarningCodes, requiresConfirmation } from '../../../shared/confirmation.ts';

/** The safety checks and warnings about the loss or corruption of data. */
export const dataCodes: ReadonlySet<string> = new Set([...dataWarningCodes, 'PROTECTED_DATA']);

const leftBehindCodes = ['LOCAL_DATA', 'DATA_STAYS', 'PROTECTED_DATA'];
const outageCodes = [
  'WORKLOAD_INCOMPLETE',
  'PROTECTED_SERVICE',
  'SERVICE_STOPS',
  'PINNED_SERVICE',
  'UNPLACEABLE',
  'SERVICE_GAP',
  'GLOBAL_STOPS',
];

/** Several codes report that data is left behind, or that a service stops. Any other code is a risk of its own. */
export const getRisk = (code: string): string => {
  if (leftBehindCodes.includes(code)) return 'data';
  return outageCodes.includes(code) ? 'outage' : code;
};

/** Whether the finding says what the summary of a service's impact would say. */
export const explainsFate = (code: string): boolean => getRisk(code) !== code;

/** The downtime of a move is part of the plan that its dialog shows, so the dialog's button confirms it. */
export const needsConsent = (warning: { code: string }): boolean =>
  requiresConfirmation(warning) && warning.code !== 'MOVE_DOWNTIME';
