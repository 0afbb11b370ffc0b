// Renders the lists of error codes and warning codes.
import { guardNames } from '../../server/operations/operation.ts';
import { warningCodes } from '../../server/operations/warning-codes.ts';
import { Failure, failureCodes, isFailureCode, toFailureInfo } from '../../server/platform/failure.ts';
import { requiresConfirmation } from '../../shared/confirmation.ts';
import { formatPage, formatTable, type Pages } from './markdown.ts';

const formatCodes = (meanings: Readonly<Record<string, string>>, getNote: (code: string) => string): string =>
  formatTable(
    ['code', 'meaning', 'note'],
    Object.entries(meanings)
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .map(([code, meaning]) => [`\`${code}\``, meaning, getNote(code)]),
  );

const getErrorNote = (code: string): string => {
  if (guardNames.some((name) => name === code)) return 'safety check';
  return isFailureCode(code) && toFailureInfo(new Failure(code, '')).retryable ? 'retry' : '';
};

export const renderCodes = (): Pages => ({
  'errors.md': formatPage('Error codes', [
    'A change that is refused or fails returns an operation with `failure { code message nextSteps { text } }`. A request that fails returns a GraphQL error, with the code in `extensions`:',
    '```text\n{ "errors": [{ "message": "…", "extensions": { "code": "RATE_LIMITED", "retryable": true, "retryAfter": 12 } }] }\n```',
    'Codes are stable; expect new ones. [API basics](../api/basics.md#errors) says how to handle them.',
    'A request with a code that is marked **retry** may succeed later. You can override a **safety check** with `--override` and a reason.',
    formatCodes(failureCodes, getErrorNote),
  ]),
  'warnings.md': formatPage('Warning codes', [
    'A warning does not stop a change. You find the code in an operation’s `warnings`, and in parentheses in the output of `skep`. The message of a warning says what to do. Codes are stable; expect new ones.',
    'The console and `skep` on a terminal ask before a change with a warning that is marked **confirm**. In the API, such a warning has `requiresConfirmation`.',
    formatCodes(warningCodes, (code) => (requiresConfirmation({ code }) ? 'confirm' : '')),
  ]),
});
