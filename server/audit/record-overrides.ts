// Stores the overrides of an audit record. Like the OAuth client, they are at the start of `inputJson`, which the hash
// and all released verifiers cover.

/** An intent has the safety checks that the request listed, and an outcome those that failed and were overridden. */
const keyByPhase: Readonly<Record<string, string>> = { INTENT: 'override', OUTCOME: 'overriddenChecks' };

type StoredInput = { phase: string; inputJson: string | null };

export const addOverridesToInput = (input: unknown, phase: string, checks: readonly string[]): unknown => {
  const key = keyByPhase[phase];
  return key === undefined || checks.length === 0
    ? input
    : { [key]: checks, ...(input as object | undefined) };
};

/** An input can have megabytes, so it is not parsed. */
const readOverrides = ({ phase, inputJson }: StoredInput): string[] => {
  const [, key, list] =
    /^\{(?:"oauthClient":"(?:[^"\\]|\\.)*",)?"(\w+)":(\[[\w",]*\])/.exec(inputJson ?? '') ?? [];
  return list !== undefined && key === keyByPhase[phase] ? JSON.parse(list) : [];
};

export const readRequestedOverrides = (record: StoredInput): string[] =>
  record.phase === 'INTENT' ? readOverrides(record) : [];

export const readOverriddenChecks = (record: StoredInput): string[] =>
  record.phase === 'OUTCOME' ? readOverrides(record) : [];
