// The one checkbox with which a user accepts the risks that a dry run found.
import {
  type ConfirmationCode,
  confirmationCodes,
  listWarningsToConfirm,
} from '../../../shared/confirmation.ts';
import type { LiveOperation } from '../live/store.ts';
import { isOverridable } from './action.ts';

/** `missing` is the error while the box is not checked. */
type ConsentText = { label: string; text: string; missing: string };
export type ConsentTexts = Partial<Record<ConfirmationCode, ConsentText>>;

/** `risks` identifies what was shown, so that a risk that appears later needs a new confirmation. */
type Consent = ConsentText & { risks: string[] };

const defaultTexts: Required<ConsentTexts> = {
  LOCAL_DATA: {
    label: 'Leave the data behind',
    text: 'Docker does not copy it to another node.',
    missing: 'Confirm that the data stays behind.',
  },
  ANONYMOUS_DATA: {
    label: 'Discard the data in anonymous volumes',
    text: 'A new task starts with an empty volume.',
    missing: 'Confirm that the data is discarded.',
  },
  TWO_WRITERS: {
    label: 'Let two tasks write to the same data',
    text: 'This can corrupt a database.',
    missing: 'Confirm that two tasks may write at once.',
  },
  DATA_STAYS: {
    label: 'Leave the data on the machine',
    text: 'Copy what you need before you erase its disks.',
    missing: 'Confirm that the data stays on the machine.',
  },
  MOVE_DOWNTIME: {
    label: 'Stop these services while their data is copied',
    text: 'They start again on the new node.',
    missing: 'Confirm the downtime.',
  },
  SOURCE_FORGOTTEN: {
    label: 'Forget these settings',
    text: 'This cannot be undone.',
    missing: 'Confirm that the settings are forgotten.',
  },
  STACKS_AFFECTED: {
    label: 'Apply the change to these stacks',
    text: 'Stacks that are neither manual nor paused sync at once.',
    missing: 'Confirm the effect on the stacks.',
  },
  SERVICE_STOPS: {
    label: 'Let these services stop',
    text: 'They have no task until a node can run them.',
    missing: 'Confirm that the services stop.',
  },
};

const missing = 'Confirm the warnings first.';

/** @returns null if there is nothing to confirm. */
export const findConsent = (dryRun: LiveOperation, texts: ConsentTexts = {}): Consent | null => {
  const guards = isOverridable(dryRun) ? dryRun.guards : [];
  const warnings = listWarningsToConfirm(dryRun);
  const risks = [...guards, ...warnings].map(({ message }) => message);
  if (risks.length === 0) return null;
  const warningTexts = confirmationCodes
    .filter((code) => warnings.some((warning) => warning.code === code))
    .map((code) => texts[code] ?? defaultTexts[code]);
  const [onlyText] = warningTexts;
  const hasOneLabel = warningTexts.every(({ label }) => label === onlyText?.label);
  if (onlyText && hasOneLabel && guards.length === 0) return { ...onlyText, risks };
  if (guards.length === 0) return { label: 'Do it anyway', text: 'Accepts all risks above.', missing, risks };
  const isOnlyOutage = warnings.length === 0 && guards.every(({ guard }) => guard === 'MANAGER_OUTAGE');
  return {
    label: isOnlyOutage ? 'Accept the outage' : 'Do it anyway',
    text: 'Accepts all risks above. The audit log records the override.',
    missing,
    risks,
  };
};
