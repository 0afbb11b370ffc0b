// An audit record as GraphQL and CSV show it. Records of earlier versions can contain values that are redacted today.
// They cannot be changed without breaking the hash chain, so they are masked when they are read.
import type { AuditRecord as Row } from '../../prisma/generated/client.ts';
import { redact } from '../../shared/redact.ts';

/**
 * Returns only the program's name. A command that was quoted as one word may contain its arguments or an
 * assignment.
 */
export const getProgramName = (command: string): string => {
  const [firstWord = ''] = command.trim().split(/[\s=]/, 1);
  return firstWord.split('/').at(-1) ?? '';
};

export const parseRedactedInput = ({ action, inputJson }: Pick<Row, 'action' | 'inputJson'>): unknown => {
  const input = redact(JSON.parse(inputJson ?? 'null'));
  return action === 'runInTask' && typeof input?.program === 'string'
    ? { ...input, program: getProgramName(input.program) }
    : input;
};

export const parseRedactedJson = <T>(json: string): T => redact(JSON.parse(json));

export const redactRecord = (row: Row): Row => ({
  ...row,
  inputJson: row.inputJson && JSON.stringify(parseRedactedInput(row)),
  changesJson: JSON.stringify(parseRedactedJson(row.changesJson)),
  failureJson: row.failureJson && JSON.stringify(parseRedactedJson(row.failureJson)),
});
