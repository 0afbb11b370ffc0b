// The options that the join dialog and the form for install commands share.

export const availabilityChoices = [
  ['ACTIVE', 'Takes tasks'],
  ['PAUSE', 'Paused'],
  ['DRAIN', 'Drained'],
] as const;

export type JoinAvailability = (typeof availabilityChoices)[number][0];

/** Parses labels in Docker's notation, such as `zone=a, ssd`. */
export const parseLabels = (text: string): { key: string; value: string }[] =>
  text
    .split(/[\s,]+/)
    .filter(Boolean)
    .map((label) => {
      const [key = '', ...value] = label.split('=');
      return { key, value: value.join('=') };
    });
