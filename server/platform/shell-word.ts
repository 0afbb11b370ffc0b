// Commands to paste into a shell, with names that others chose.
import { shellWord } from '../../shared/shell-word.ts';

export { shellWord };

/** A command, each value in it as one word: sh`docker pull ${image}`. */
export const sh = (texts: TemplateStringsArray, ...values: readonly (string | number)[]): string =>
  texts.reduce((command, text, at) => `${command}${shellWord(String(values[at - 1]))}${text}`);
