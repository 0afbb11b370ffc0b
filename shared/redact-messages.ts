// Messages that are known to quote a sensitive value or a part of one, and what is stored in their place.
// Records of earlier versions are masked with the same patterns when they are read: add patterns, never remove one.

export type Rewrite = readonly [pattern: RegExp, replacement: string];

/** Errors of the engine. They also reach Skep without the spec that they quote, or quote only a part of a value. */
export const engineMessages: readonly Rewrite[] = [
  // swarmkit, template/expand.go. Go's error after the value quotes the word that it could not parse.
  [
    /expanding (env|map entry) "([^"=]*)"?=.*/gs,
    'expanding $1 $2: the value contains an invalid {{ template }}',
  ],
  // moby/sys, mount/mount_errors.go: the `o` option of a local volume, followed by the system's error.
  [/(\/_data(?:, flags: 0x[\da-f]+)?, data: )(?!\[redacted\]).*(?=: )/g, '$1[redacted]'],
  [/(invalid environment variable:? )(?!\[redacted\]).*/gs, '$1[redacted]'],
];

/**
 * Even the name of a variable can be a part of a value: `ab$cd` may be a password. A long message is shortened in the
 * middle, so a pattern can rely only on its beginning and end.
 */
const stackWarnings: readonly Rewrite[] = [
  [/(docker ignores this error, because another variable follows): .*/s, '$1'],
  [/docker takes the :?[-?] in \$.*/s, 'docker takes a part of a variable for an operator'],
  [/without braces, \$.*/s, 'without braces, all that follows belongs to the variable'],
  [/(variables inside others are not replaced): .*/s, '$1'],
  [/the variable .* (is not set; it becomes empty)/s, 'a variable $1'],
  [/(line \d+: ).* (has no value, and is not set outside)/s, '$1a variable $2'],
  [/docker ignores the address .*(: the port is open)/s, 'docker ignores the address$1'],
  [/docker ignores the option ".*"/s, 'docker ignores an option'],
  [/docker takes the (protocol|mode) .* (for tcp|for ingress)/s, 'docker takes an unknown $1 $2'],
  [/docker takes .: (for a drive of Windows)/u, 'docker takes the letter and the colon $1'],
  [/the mode \d+ is decimal, so it is \d+; write \d+/, 'the mode is decimal; write it with a leading 0'],
];

export const applyRewrites = (text: string, rewrites: readonly Rewrite[]): string =>
  rewrites.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), text);

/** Redacts a stack file warning, keeping its file, line, path and kind but no part of a value. */
export const redactStackWarning = (message: string): string => applyRewrites(message, stackWarnings);

const locationPattern = /^.*?:\d+: (?:(?:services|volumes|networks|secrets|configs|x-)\S*: )?/;

/**
 * Reduces the errors of a stack file, one per line, to their locations, because the YAML parser can quote
 * anything.
 */
export const redactStackErrors = (message: string): string => {
  const locations = message.split('\n').flatMap((line) => locationPattern.exec(line)?.[0] ?? []);
  return locations.length === 0
    ? message
    : locations.map((start) => `${start}is not valid; a dry run shows why`).join('\n');
};
