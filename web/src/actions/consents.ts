// The one checkbox with which a user accepts the risks that a dry run found.
import {
  type ConfirmationCode,
  confirmationCodes,
  listWarningsToConfirm,
} from '../../../shared/confirmation.ts';
import type { LiveOperation } from '../live/store.ts';
import { isOverridable } from './action.ts';
import { dataCodes, needsConsent } from './risks.ts';

/** `missing` is the error while the box is not checked. */
type ConsentText = { label: string; text?: string; missing: string };
export type ConsentTexts = Partial<Record<ConfirmationCode, ConsentText>>;

/** `risks` identifies what was shown, so that a risk that appears later needs a new confirmation. */
type Consent = ConsentText & { risks: string[] };

export const refusedMessage = 'Skep refuses this. The cause is at the top.';

const defaultTexts: Record<Exclude<ConfirmationCode, 'MOVE_DOWNTIME'>, ConsentText> = {
  LOCAL_DATA: {
    label: 'Give up the data',
    text: 'Docker does not copy it to another node.',
    missing: 'Confirm that you give up the data.',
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
  ENDS_OTHER_REQUEST: {
    label: 'End the other requests',
    text: 'The node takes tasks again, although someone wanted it out of service.',
    missing: 'Confirm that you end the other requests.',
  },
  SERVICE_STOPS: {
    label: 'Let these services stop',
    text: 'They have no task until a node can run them.',
    missing: 'Confirm that the services stop.',
  },
};

/** For a change that leaves data behind on these nodes. */
export const createGiveUpTexts = (label: string): ConsentTexts => {
  const text = { label, missing: defaultTexts.LOCAL_DATA.missing };
  return { LOCAL_DATA: text, ANONYMOUS_DATA: text, DATA_STAYS: text };
};

/** During a move, LOCAL_DATA is about the other services on the two paused nodes. */
export const moveConsentTexts: ConsentTexts = {
  LOCAL_DATA: {
    label: 'Accept the risk to the other services',
    missing: 'Confirm the risk to the other services.',
  },
};

const quorumText: ConsentText = {
  label: 'Accept the risk to the quorum',
  text: 'If this manager restarts now, the swarm cannot be managed until enough managers are back.',
  missing: 'Confirm the risk to the quorum.',
};

type FailedGuard = LiveOperation['guards'][number];

/** PROTECTED_SERVICE names either the services that stop, or the managers that a quorum lacks. */
const stopsServices = ({ guard, subjects }: FailedGuard): boolean =>
  guard === 'PROTECTED_SERVICE' && subjects.some(({ kind }) => kind === 'SERVICE');
const risksQuorum = (failed: FailedGuard): boolean =>
  failed.guard === 'PROTECTED_SERVICE' && !stopsServices(failed);

const findRisks = (dryRun: LiveOperation, texts: ConsentTexts): Consent | null => {
  const guards = isOverridable(dryRun) ? dryRun.guards : [];
  const warnings = listWarningsToConfirm(dryRun).filter(needsConsent);
  const risks = [...guards, ...warnings].map(({ message }) => message);
  if (risks.length === 0) return null;
  if (warnings.length === 0 && guards.every(risksQuorum)) return { ...quorumText, risks };
  const codes: string[] = dryRun.warnings.map(({ code }) => code);
  if (guards.some(stopsServices)) codes.push('SERVICE_STOPS');
  // A safety check about data or stopped services repeats warnings, whose codes say more exactly what is accepted.
  const isNamedByWarnings = guards.every(
    (failed) =>
      stopsServices(failed) || (dataCodes.has(failed.guard) && codes.some((code) => dataCodes.has(code))),
  );
  const [first, ...others] = confirmationCodes.flatMap((code) =>
    code !== 'MOVE_DOWNTIME' && codes.includes(code) ? (texts[code] ?? defaultTexts[code]) : [],
  );
  if (first && isNamedByWarnings && others.every(({ label }) => label === first.label))
    return { ...first, risks };
  const isOnlyOutage = warnings.length === 0 && guards.every(({ guard }) => guard === 'MANAGER_OUTAGE');
  return {
    label: isOnlyOutage ? 'Accept the outage' : 'Accept all risks above',
    missing: 'Confirm that you accept the risks.',
    risks,
  };
};

/** @returns null if there is nothing to confirm. */
export const findConsent = (dryRun: LiveOperation, texts: ConsentTexts = {}): Consent | null => {
  const consent = findRisks(dryRun, texts);
  if (!consent || !isOverridable(dryRun)) return consent;
  return {
    ...consent,
    label: `Override: ${consent.label.charAt(0).toLowerCase()}${consent.label.slice(1)}`,
    // The answer to a refusal must not read as an instruction to override it.
    missing: refusedMessage,
  };
};
