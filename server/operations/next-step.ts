// What an operator does next about something that is wrong: in words, as a command to paste, and as a mutation.
import type { Json } from '../../shared/json.ts';

export type NextStep = {
  text: string;
  /** For a shell, with `skep` or `docker`. Words in capitals are to be replaced. Null: none. */
  command: string | null;
  /** Can be sent as it is. Null: none can. */
  mutation: { name: string; input: Json } | null;
};

export const nextStep = (
  text: string,
  command: string | null = null,
  mutation: NextStep['mutation'] = null,
): NextStep => ({ text, command, mutation });

/** In one line, for a person. */
export const inWords = ({ text, command }: NextStep): string => (command ? `${text}: ${command}` : text);
