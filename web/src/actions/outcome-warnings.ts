// Selects the warnings that the message about a successful operation has to mention.

type Warning = { code: string; title: string; message: string };

/** A prune or rotation also succeeds if it leaves something out, and any operation if an automatic pin fails. */
export const findShortfall = (warnings: readonly Warning[]): string | undefined =>
  warnings.find(({ code }) => ['STAYS', 'ITEMS_SKIPPED', 'STILL_USED'].includes(code))?.message ??
  warnings.find(({ code }) => code === 'PIN_FAILED')?.title;

/** Describes the warnings that arose while the operation ran, which its dialog could not show. */
export const describeNewWarnings = (
  warnings: readonly Warning[],
  shownCodes: readonly string[],
): string | null => {
  const unseen = warnings.filter(
    (warning) => !shownCodes.includes(warning.code) && !findShortfall([warning]),
  );
  const [first, ...others] = new Set(unseen.map(({ title }) => title));
  if (first === undefined) return null;
  return `Warning: ${first}${others.length > 0 ? ` (and ${others.length} more)` : ''}.`;
};
