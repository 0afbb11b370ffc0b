// An audit record as GraphQL and CSV show it. Records of earlier versions can contain values that are redacted today.
// They cannot be changed without breaking the hash chain, so they are masked when they are read.
import type { AuditRecord as Row } from '../../prisma/generated/client.ts';
import { redact } from '../../shared/redact.ts';

/** The name of a program alone. A command that was quoted as one word has its arguments, or an assignment, in it. */
export const programName = (command: string): string => {
  const [firstWord = ''] = command.trim().split(/[\s=]/, 1);
  return firstWord.split('/').at(-1) ?? '';
};

export const readInput = ({ action, inputJson }: Row): unknown => {
  const input = redact(JSON.parse(inputJson ?? 'null'));
  return action === 'runInTask' && typeof input?.program === 'string'
    ? { ...input, program: programName(input.program) }
    : input;
};

export const readRedacted = <T>(json: string): T => redact(JSON.parse(json));

export const redactRecord = (row: Row): Row => ({
  ...row,
  inputJson: row.inputJson && JSON.stringify(readInput(row)),
  changesJson: JSON.stringify(readRedacted(row.changesJson)),
  failureJson: row.failureJson && JSON.stringify(readRedacted(row.failureJson)),
});
