// How `skep` ends: what a script can tell apart without reading a word.

/** Each exit code with what it means; `skep help exit-codes` and docs/cli.md show this list. */
export const exitCodes = {
  succeeded: { code: 0, meaning: 'Done and checked.' },
  failed: { code: 1, meaning: 'Failed, cancelled, partly done or not found.' },
  usage: { code: 2, meaning: 'Invalid command, setting or input. Nothing was changed.' },
  refused: { code: 3, meaning: 'Refused, for example by a safety check. Nothing was changed.' },
  open: { code: 4, meaning: 'The result is unknown, or you did not wait for it.' },
  denied: { code: 5, meaning: 'Not signed in, or the key lacks the permission.' },
  unreachable: { code: 6, meaning: 'The server does not answer.' },
  differs: { code: 7, meaning: 'The check found a difference or a problem. Nothing was changed.' },
  interrupted: { code: 130, meaning: 'You pressed Ctrl-C. An operation that began continues.' },
} as const;

export type Ending = keyof typeof exitCodes;

/** Codes of the contract by how they end, as the error of a request or as the failure of what was refused. */
const byErrorCode: Record<string, Ending> = {
  UNAUTHENTICATED: 'denied',
  FORBIDDEN: 'denied',
  BAD_USER_INPUT: 'usage',
  AMBIGUOUS_REFERENCE: 'usage',
  IDEMPOTENCY_CONFLICT: 'usage',
  NOT_FOUND: 'failed',
  GRAPHQL_VALIDATION_FAILED: 'usage',
  RATE_LIMITED: 'refused',
  BUSY: 'refused',
  AUDIT_UNAVAILABLE: 'refused',
};

export const endingOfError = (code: string): Ending => byErrorCode[code] ?? 'failed';

/** @param state of an operation; states that this version does not know count as open. */
export const endingOfState = (state: string): Ending => {
  switch (state) {
    case 'SUCCEEDED':
      return 'succeeded';
    case 'REFUSED':
      return 'refused';
    case 'FAILED':
    case 'CANCELLED':
      return 'failed';
    default:
      return 'open';
  }
};

/** Of an operation: what is refused ends as a request with the same error does. */
export const endingOf = (operation: { state: string; failure: { code: string } | null }): Ending => {
  const ending = endingOfState(operation.state);
  return ending === 'refused' ? (byErrorCode[operation.failure?.code ?? ''] ?? ending) : ending;
};
