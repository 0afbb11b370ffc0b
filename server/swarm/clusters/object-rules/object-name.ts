// The naming rule for services, networks and stacks.

/**
 * Arguments for zod's `regex`. The pattern avoids nested quantifiers, which would backtrack for hours on a
 * long name.
 */
export const objectNameRule = [
  /^[a-zA-Z0-9](?:[\w-]*[a-zA-Z0-9])?$/,
  'must have only letters and digits, with - and _ between them',
] as const;
