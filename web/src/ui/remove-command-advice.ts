// Cuts the advice for the command line off a server message. Findings with a title and next steps have none, but
// hints, stored records and the fields of the API that are plain text can.

export const commandPattern = /(?<![\w./-])skep [a-z]{2}|(?<![\w-])--[a-z]{2}/;

/** Splits the text before a command into its complete clauses, and the start of the clause with the command. */
const lastClausePattern = /^(?:(.+)(?:[;.] |, or |: (?=to |\w+ \S+ again)| \((?=see)))?(.*)$/s;

/** Matches an instruction that makes sense without its command, such as `add its host: `. */
const instructionPattern = /^(?!(?:to|if) [^,]*$)\S+ .*(?<!\b(?:run|see|use)): $/is;

/** @returns the text itself if it has no command or flag, and an empty string if nothing precedes that advice. */
export const removeCommandAdvice = (text: string): string => {
  const start = text.search(commandPattern);
  if (start === -1) return text;
  const before = text.slice(0, start);
  const [, clauses = '', lastClause = ''] = lastClausePattern.exec(before) ?? [];
  return text.startsWith('skep ', start) && instructionPattern.test(lastClause)
    ? before.slice(0, -2)
    : clauses;
};
