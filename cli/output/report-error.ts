// Prints errors with a hint on what to do next.
import { CommanderError } from 'commander';
import { getErrorMessage } from '../../shared/error-message.ts';
import { CliError } from '../cli-error.ts';
import { type ExitStatus, exitStatusFromError } from '../exit-codes.ts';
import { isSchemaMismatch } from '../older-server.ts';
import {
  formatCodes,
  formatError,
  formatSteps,
  formatSubjects,
  getRefusalCause,
  toFinding,
} from './format-finding.ts';
import { scrubSecrets } from './scrub.ts';

export const printError = (text: string): void => void process.stderr.write(`${scrubSecrets(text)}\n`);

/**
 * An error thrown by the client. It is recognized by name, because the client is loaded only when a server is
 * called.
 */
type ClientError = Error & {
  code?: string;
  hint?: string | null;
  requestId?: string | null;
  status?: number | null;
  url?: string | null;
};

/** Node's fetch wraps the connection error in an error of its own. */
const findCause = ({ cause }: Error): NodeJS.ErrnoException | null => {
  if (!(cause instanceof Error)) return null;
  return cause.cause instanceof Error ? cause.cause : cause;
};

const formatCause = ({ code, message }: NodeJS.ErrnoException): string =>
  code === 'PIN_MISMATCH' || code === 'PROXY_FAILED' ? `${code}: ${message}` : (code ?? message);

/** Returns a hint for an untrusted certificate or a failing proxy, or null for any other error. */
const getConnectionHint = (code: string): string | null => {
  if (code === 'PROXY_FAILED')
    return 'Check HTTPS_PROXY or HTTP_PROXY, and that the proxy allows CONNECT to this port. To connect directly, add the server to NO_PROXY';
  if (code === 'PIN_MISMATCH')
    return 'The key was not sent. Compare the fingerprint with the one that the server logs at its start. If they are equal, save it: skep context update NAME --pin PIN. If the server now has a certificate from a CA, use --pin none';
  if (/SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)/.test(code))
    return 'The server’s certificate is signed by itself or by an unknown CA. Save its fingerprint, which the server logs at its start, or a copy of tls-certificate.pem from its data folder: skep context update NAME --pin PIN_OR_FILE. Without a context, set SKEP_SERVER_PIN. For your own CA, run: export NODE_EXTRA_CA_CERTS=/path/to/ca.pem';
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return 'The server’s certificate is not for this address. Use a name or address in the certificate, such as that of SKEP_CONSOLE_URL: skep context show';
  if (code === 'CERT_HAS_EXPIRED')
    return 'The server’s certificate has expired. Renew it on the server, then run there: kill -HUP with the server’s process id';
  return null;
};

/** A URL with a path is used as it is, because a proxy may serve GraphQL at any path. */
const getSubPathHint = ({ status, url }: ClientError): string | null => {
  const base = url?.replace(/\/$/, '');
  return !base || !status || status >= 500 || base.endsWith('/graphql')
    ? null
    : `If a proxy serves Skep below this path, use the URL of its API: ${base}/graphql`;
};

/** The paths that `skep` requests. docs/server/tls.md also has those of agents and other programs. */
const programPaths = ['/graphql', '/exec', '/oauth/token', '/oauth/revoke', '/.well-known/'];

const getProxyHint = ({ status }: ClientError): string | null => {
  if (!status) return null;
  if (status === 502 || status === 503 || status === 504)
    return 'Check that the server is running and that the proxy forwards to its address; the proxy’s log names the cause. A change that was already sent may still be made: skep op ls';
  if (status === 413) return 'Raise the proxy’s limit to 24 MB. In nginx: client_max_body_size 24m';
  const exemption = `exempt these paths from the proxy’s sign-in: ${programPaths.join(' ')}`;
  if (status === 401 || status === 403) return `Skep checks its own keys, so ${exemption}`;
  return status >= 300 && status < 400
    ? `Check the address (http or https). If it is right, ${exemption}`
    : null;
};

const unreachableHint =
  'Check that the server is running and that the address is right (http or https): skep context show. A change that was already sent may still be made: skep op ls';

/** The API's own hint is about an HTTP header, which does not help a CLI user. */
const unauthenticatedHint =
  'Hint: The key may be wrong, expired or revoked, or its grants changed while this ran. See where it comes from: skep context show. To get in without a key, run this on the server: skep-server sign-in-link';

/** The CLI's queries are valid for the server version that it was built with, so this server has another version. */
const schemaMismatchHint =
  'Hint: The server has a different version and does not support this command. Update the server first, or use the skep that came with it';

const reportServerError = (error: ClientError, command: string): ExitStatus => {
  const { code = 'INTERNAL', requestId } = error;
  const finding = toFinding(error);
  const isMismatch = isSchemaMismatch(error);
  const lines = [
    `Error: ${getRefusalCause({ ...finding, code }, command)}`,
    ...formatSubjects(finding),
    ...(code === 'UNAUTHENTICATED' ? [unauthenticatedHint] : formatSteps(finding)),
    ...(isMismatch ? [schemaMismatchHint] : []),
    ...(code === 'INTERNAL' && requestId ? [`Request: ${requestId}`] : []),
    formatCodes([code]),
  ];
  printError(lines.join('\n'));
  return isMismatch ? 'failed' : exitStatusFromError(code);
};

/**
 * Prints an error, what to do about it, and its code to standard error.
 * @param command the command that failed, without its arguments: `skep node ls`
 * @returns the command's exit status
 */
export const reportError = (error: unknown, command = 'this command'): ExitStatus => {
  if (error instanceof CommanderError) {
    if (error.exitCode === 0) return 'succeeded';
    return 'usage';
  }
  if (error instanceof CliError) {
    printError(formatError(error.code, error.message, error.hint));
    return error.exitStatus;
  }
  const { name, message } = error as ClientError;
  if (name === 'SkepUnreachable') {
    const cause = findCause(error as Error);
    const hint =
      (error as ClientError).hint ??
      getConnectionHint(cause?.code ?? '') ??
      getProxyHint(error as ClientError) ??
      getSubPathHint(error as ClientError) ??
      unreachableHint;
    printError(formatError('UNREACHABLE', `${message}${cause ? ` (${formatCause(cause)})` : ''}`, hint));
    return 'unreachable';
  }
  if (name === 'SkepError') return reportServerError(error as ClientError, command);
  if (name === 'AbortError') return 'interrupted';
  printError(formatError('INTERNAL', getErrorMessage(error)));
  return 'failed';
};
