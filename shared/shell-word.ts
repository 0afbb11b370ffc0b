/** One word for a shell: what is in it is never run. */
export const shellWord = (text: string): string =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/** Builds a command line in which each interpolated value is one quoted word: sh`docker pull ${image}`. */
export const sh = (texts: TemplateStringsArray, ...values: readonly (string | number)[]): string =>
  texts.reduce((command, text, index) => `${command}${shellWord(String(values[index - 1]))}${text}`);
