/** Quotes a text as one shell word, so that nothing in it is executed. */
export const quoteForShell = (text: string): string =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/** Builds a command line in which each interpolated value is one quoted word: sh`docker pull ${image}`. */
export const sh = (texts: TemplateStringsArray, ...values: readonly (string | number)[]): string =>
  texts.reduce((command, text, index) => `${command}${quoteForShell(String(values[index - 1]))}${text}`);
