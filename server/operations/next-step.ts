// A suggested fix for a problem, as text, as a command to paste and as a mutation.
import type { Json } from '../../shared/json.ts';

export type NextStep = {
  text: string;
  /** A `skep` or `docker` shell command, or null if there is none. Words in capitals are placeholders. */
  command: string | null;
  /** A mutation that can be sent unchanged, or null if there is none. */
  mutation: { name: string; input: Json } | null;
};

export const nextStep = (
  text: string,
  command: string | null = null,
  mutation: NextStep['mutation'] = null,
): NextStep => ({ text, command, mutation });

/** Formats the step as one human-readable line. */
export const formatNextStep = ({ text, command }: NextStep): string =>
  command ? `${text}: ${command}` : text;
