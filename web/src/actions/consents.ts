// The checkboxes with which a user accepts the risks that a dry run found.
import {
  type ConfirmationCode,
  confirmationCodes,
  listWarningsToConfirm,
} from '../../../shared/confirmation.ts';
import type { LiveOperation } from '../live/store.ts';

/** `missing` is the error while the box is not checked. */
type ConsentText = { label: string; text: string; missing: string };
export type ConsentTexts = Partial<Record<ConfirmationCode, ConsentText>>;

/** The key changes with the warnings, so a consent covers only what was shown. */
type Consent = ConsentText & { key: string };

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
  SERVICE_STOPS: {
    label: 'Let these services stop',
    text: 'They have no task until a node can run them.',
    missing: 'Confirm that the services stop.',
  },
};

export const listConsents = (dryRun: LiveOperation, texts: ConsentTexts = {}): Consent[] => {
  const warnings = listWarningsToConfirm(dryRun);
  return confirmationCodes.flatMap((code) => {
    const messages = warnings.filter((warning) => warning.code === code).map(({ message }) => message);
    return messages.length === 0 ? [] : { ...(texts[code] ?? defaultTexts[code]), key: messages.join('\n') };
  });
};
