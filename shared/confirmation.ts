// Decides which warnings a person confirms before a change. The code decides, so older servers are covered too.

/** Data would be left behind, replaced or forgotten, a service would stop or change, or someone’s drain would end. */
export const confirmationCodes = [
  'LOCAL_DATA',
  'ANONYMOUS_DATA',
  'TWO_WRITERS',
  'DATA_STAYS',
  'SERVICE_STOPS',
  'MOVE_DOWNTIME',
  'SOURCE_FORGOTTEN',
  'STACKS_AFFECTED',
  'ENDS_OTHER_REQUEST',
] as const;

export type ConfirmationCode = (typeof confirmationCodes)[number];

export const requiresConfirmation = ({ code }: { code: string }): boolean =>
  confirmationCodes.some((other) => other === code);

/** The warnings about the loss or corruption of data. */
export const dataWarningCodes: readonly string[] = [
  'LOCAL_DATA',
  'ANONYMOUS_DATA',
  'TWO_WRITERS',
  'DATA_STAYS',
];

const isRepeatedBy = (code: string, guard: string): boolean =>
  guard === code ||
  (guard === 'PROTECTED_DATA' && dataWarningCodes.includes(code)) ||
  (guard === 'PROTECTED_SERVICE' && code === 'SERVICE_STOPS');

/** Omits a warning that repeats a safety check, because overriding that check is already a confirmation. */
export const listWarningsToConfirm = <Warning extends { code: string }>({
  warnings,
  guards,
}: {
  warnings: readonly Warning[];
  guards: readonly { guard: string }[];
}): Warning[] =>
  warnings.filter(
    (warning) =>
      requiresConfirmation(warning) && !guards.some(({ guard }) => isRepeatedBy(warning.code, guard)),
  );
