// Splits a shell script into its simple commands. It expands nothing, and accepts any text in linear time.

export type ShellCommand = {
  /** The words without their quotes, including keywords such as `do` and redirections such as `>&2`. */
  words: string[];
  /** The operators around the command. The start and the end of the script count as `;`. */
  before: string;
  after: string;
};

// Closing quotes and brackets are optional, so that a match never fails and backtracks.
const wordPattern = /(?:'[^']*'?|"[^"]*"?|\$\([^)]*\)*|>&?|\\.|[^\s;&|()])+/;
const operatorPattern = /&&|\|\||[;&|()\n]/;
const tokenPattern = new RegExp(`#.*|(${operatorPattern.source})|(${wordPattern.source})`, 'g');

const removeQuotes = (word: string): string => word.replaceAll(/'([^']*)'?|"([^"]*)"?|\\(.)/g, '$1$2$3');

export const splitCommands = (script: string): ShellCommand[] => {
  const commands: ShellCommand[] = [];
  let words: string[] = [];
  let before = ';';
  for (const [, operator, word] of script.matchAll(tokenPattern)) {
    if (word !== undefined) words.push(removeQuotes(word));
    if (operator === undefined || words.length === 0) continue;
    commands.push({ words, before, after: operator });
    words = [];
    before = operator;
  }
  return words.length > 0 ? [...commands, { words, before, after: ';' }] : commands;
};
