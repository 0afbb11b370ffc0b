// What names of services, networks and stacks are made of.

/** For `regex`. No repetition stands in another one: on a long name, that takes hours. */
export const objectName = [
  /^[a-zA-Z0-9](?:[\w-]*[a-zA-Z0-9])?$/,
  'must have only letters and digits, with - and _ between them',
] as const;
