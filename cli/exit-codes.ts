// The exit codes of `skep`, which let scripts distinguish results without parsing the output.

/** Each exit code and its meaning. `skep help exit-codes` and docs/start/cli-and-console.md show this list. */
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

export type ExitStatus = keyof typeof exitCodes;

/** The exit status for each API error code, whether it comes from a request error or a refused operation. */
const statusByErrorCode: Record<string, ExitStatus> = {
  UNAUTHENTICATED: 'denied',
  FORBIDDEN: 'denied',
  SECOND_FACTOR_REQUIRED: 'denied',
  BAD_USER_INPUT: 'usage',
  AMBIGUOUS_REFERENCE: 'usage',
  IDEMPOTENCY_CONFLICT: 'usage',
  NOT_FOUND: 'failed',
  GRAPHQL_VALIDATION_FAILED: 'usage',
  RATE_LIMITED: 'refused',
  OVERLOADED: 'refused',
  BUSY: 'refused',
  AUDIT_UNAVAILABLE: 'refused',
};

export const exitStatusFromError = (code: string): ExitStatus => statusByErrorCode[code] ?? 'failed';

/** @param state an operation state. States that this version does not know count as open. */
const exitStatusFromState = (state: string): ExitStatus => {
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

/** A refused operation gets the same exit status as a request that fails with the same error code. */
export const exitStatusFromOperation = (operation: {
  state: string;
  failure: { code: string } | null;
}): ExitStatus => {
  const status = exitStatusFromState(operation.state);
  return status === 'refused' ? (statusByErrorCode[operation.failure?.code ?? ''] ?? status) : status;
};
