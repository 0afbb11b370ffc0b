// Parses environment variables as systemd stores them. Node's `parseEnv` would end a value at a `#`.

export type Environment = Record<string, string>;

const assignmentPattern = /^\s*(\w+)\s*=(.*)$/s;

const removeEscapes = (text: string): string => text.replaceAll(/\\(.)/gs, '$1');

const unquote = (value: string): string => {
  if (/^'.*'$/s.test(value)) return value.slice(1, -1);
  if (/^".*"$/s.test(value)) return value.slice(1, -1).replaceAll(/\\(["\\`$])/g, '$1');
  return removeEscapes(value);
};

const toEnvironment = (assignments: readonly string[], parseValue: (value: string) => string): Environment =>
  Object.fromEntries(
    assignments.flatMap((assignment) => {
      const [, name, value = ''] = assignmentPattern.exec(assignment) ?? [];
      return name === undefined ? [] : [[name, parseValue(value)]];
    }),
  );

const splitLines = (text: string): string[] =>
  text
    .replaceAll(/^\s*[#;].*$/gm, '')
    .replaceAll(/\\\r?\n/g, '')
    .split('\n');

/** Parses a file that `EnvironmentFile=` names. */
export const parseEnvironmentFile = (text: string): Environment =>
  toEnvironment(splitLines(text), (value) => unquote(value.trim()));

/** Returns the settings that systemd ignores, because their line has the syntax of a shell or of YAML. */
export const listIgnoredSettings = (text: string): string[] =>
  splitLines(text)
    .filter((line) => !assignmentPattern.test(line))
    .flatMap((line) => /\bSKEP_\w+/.exec(line)?.[0] ?? []);

/** Parses the property `Environment` of `systemctl show`, which quotes an assignment with special characters. */
export const parseEnvironmentProperty = (text: string): Environment =>
  toEnvironment((text.match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? []).map(unquote), (value) => value);
