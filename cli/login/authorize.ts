// Has the user confirm `skep login` in a browser, and gets the code: by a redirect, or pasted into the terminal.
import { createHash, randomBytes } from 'node:crypto';
import { createInterface } from 'node:readline';
import { cliClientId, pastedCodeRedirectUri } from '../../shared/oauth.ts';
import { CliError, usageError } from '../cli-error.ts';
import { printError } from '../output/report-error.ts';
import { promptSecret } from '../prompt-secret.ts';
import { listenOnLoopback } from './loopback.ts';
import type { ServerMetadata } from './oauth-client.ts';
import { findBrowserCommand, openBrowser } from './open-browser.ts';

type Authorization = { code: string; verifier: string; redirectUri: string };

const redirectTimeoutMinutes = 15;

const createRandomText = (): string => randomBytes(32).toString('base64url');

const loginFailed = (message: string): CliError =>
  new CliError('denied', 'LOGIN_FAILED', message, 'Run the command again');

const readPastedCode = async (signal: AbortSignal): Promise<string> => {
  if (process.stdin.isTTY) return promptSecret('Code (not shown as you paste it): ');
  for await (const line of createInterface({ input: process.stdin, signal })) if (line.trim()) return line;
  signal.throwIfAborted();
  throw usageError(
    'No code was entered.',
    'Run skep login in a terminal. Scripts use a key: skep key --help',
  );
};

/** @throws CliError LOGIN_FAILED */
const readRedirectedCode = (params: URLSearchParams, issuer: string): string => {
  // Otherwise, one server could pass on the sign-in of another, and receive its code (RFC 9207).
  if (params.get('iss') !== issuer) throw loginFailed(`The response does not come from ${issuer}.`);
  const code = params.get('code');
  if (code === null) throw loginFailed('The login was cancelled in the browser.');
  return code;
};

/** @throws CliError LOGIN_FAILED, BAD_USAGE */
export const authorize = async (
  { issuer, authorizationEndpoint }: ServerMetadata,
  { env, signal, usesBrowser }: { env: NodeJS.ProcessEnv; signal: AbortSignal; usesBrowser: boolean },
): Promise<Authorization> => {
  const verifier = createRandomText();
  const toUrl = (params: Record<string, string>): string =>
    `${authorizationEndpoint}?${new URLSearchParams({
      response_type: 'code',
      client_id: cliClientId,
      code_challenge_method: 'S256',
      code_challenge: createHash('sha256').update(verifier).digest('base64url'),
      ...params,
    })}`;

  const browser = usesBrowser ? findBrowserCommand(env) : null;
  if (browser) {
    const state = createRandomText();
    const { redirectUri, waitForRedirect, close } = await listenOnLoopback(state);
    const timeout = AbortSignal.timeout(redirectTimeoutMinutes * 60_000);
    try {
      const url = toUrl({ redirect_uri: redirectUri, state });
      if (await openBrowser(browser, url)) {
        printError('Confirm the login in your browser. If it did not open, use this link on this machine:');
        printError(`  ${url}`);
        printError('For a browser on another machine, press Ctrl-C and add --no-browser.');
        const params = await waitForRedirect(AbortSignal.any([signal, timeout]));
        return { code: readRedirectedCode(params, issuer), verifier, redirectUri };
      }
    } catch (error) {
      throw timeout.aborted
        ? loginFailed(`The login was not confirmed within ${redirectTimeoutMinutes} minutes.`)
        : error;
    } finally {
      close();
    }
  }
  printError('Open this link in a browser, confirm the login, and paste the code that the page shows:');
  printError(`  ${toUrl({ redirect_uri: pastedCodeRedirectUri })}`);
  const code = (await readPastedCode(signal)).replace(/\s/g, '');
  return { code, verifier, redirectUri: pastedCodeRedirectUri };
};
