// `skep login` and `skep logout`: save a person's token in a context, and end its session.
import type { Command } from 'commander';
import { SkepUnreachable } from '../../client/errors.ts';
import { formatTime } from '../../shared/format-time.ts';
import { isLoopbackHost } from '../../shared/loopback.ts';
import { type CliRuntime, formatExamples, getRootOptions } from '../command.ts';
import { getContext, readContexts, writeContexts } from '../contexts.ts';
import { ViewerDocument } from '../generated/documents.ts';
import { type LoginTarget, selectLoginContext } from '../login/select-context.ts';
import { printError } from '../output/report-error.ts';
import { openSession } from '../session.ts';
import { getPlaintextWarning, resolveSettings } from '../settings.ts';
import { collectText } from '../values.ts';

/** The hints for other commands name a context, which does not exist before the first login. */
const withLoginHint = (error: unknown): never => {
  if (!(error instanceof SkepUnreachable) || (error.status !== null && error.status < 500)) throw error;
  const { code = '' } = Object(Object(error).cause) as NodeJS.ErrnoException;
  if (code === 'PROXY_FAILED' || code === 'CERT_HAS_EXPIRED') throw error;
  if (!/SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)|PIN_MISMATCH/.test(code))
    throw Object.assign(error, {
      hint: 'Check that the server is running, and that the address is right (http or https)',
    });
  throw Object.assign(error, {
    hint: 'Repeat the command with --pin sha256//…, which the server logs at its start, or with --pin and a copy of tls-certificate.pem from its data folder. For your own CA, run: export NODE_EXTRA_CA_CERTS=/path/to/ca.pem',
  });
};

/** The server receives the code, so it could obtain a token of another server by naming that one's page. */
const warnOfOtherIssuer = (servers: string, issuer: string): void => {
  const urls = servers.split(',').map((server) => new URL(server));
  if (!urls.some(({ origin, hostname }) => origin === new URL(issuer).origin || isLoopbackHost(hostname)))
    printError(`Warning: This server signs you in at ${issuer}. Continue only if that is the same server.`);
};

const logIn = async (
  { env, signal }: CliRuntime,
  target: LoginTarget,
  usesBrowser: boolean,
): Promise<void> => {
  const { name, context } = selectLoginContext(readContexts(env), target, env);
  const warning = getPlaintextWarning(context.server);
  if (warning !== null) printError(warning);
  const { createOauthClient } = await import('../login/oauth-client.ts');
  const { authorize } = await import('../login/authorize.ts');
  const client = createOauthClient({ url: context.server, pins: context.pins ?? [] }, signal);
  const metadata = await client.discover().catch(withLoginHint);
  warnOfOtherIssuer(context.server, metadata.issuer);
  const { code, verifier, redirectUri } = await authorize(metadata, { env, signal, usesBrowser });
  const { token, expiresAt } = await client.exchangeCode(code, verifier, redirectUri);

  // The file is read again, because other commands may have changed it while the user signed in.
  const stored = readContexts(env);
  const current = target.server === undefined ? (stored.current ?? name) : name;
  writeContexts(env, { current, contexts: { ...stored.contexts, [name]: { ...context, token } } });
  // If this fails, the replaced token still expires by itself.
  if (context.token) await client.revokeToken(context.token).catch(() => undefined);

  const session = openSession(resolveSettings({ context: name }, env), {
    format: 'table',
    quiet: false,
    signal,
  });
  try {
    const { viewer } = await session.request(ViewerDocument, {});
    session.out(`Logged in as ${viewer.name} until ${formatTime(expiresAt)}, in the context ${name}.`);
  } finally {
    await session.close();
  }
  const overriding = ['SKEP_SERVER', 'SKEP_KEY', 'SKEP_KEY_FILE'].filter((variable) => env[variable]);
  if (overriding.length > 0)
    printError(`Warning: Commands use this login only after you run: unset ${overriding.join(' ')}`);
};

export const addLogin = (runtime: CliRuntime, program: Command): void => {
  const summary = 'Sign in as a person, with a browser on this or another machine';
  const command = program
    .command('login [server]')
    .summary(summary)
    .description(summary)
    .option('--server <url>', 'the same as the argument; default: the server of the current context')
    .option(
      '--pin <fingerprint>',
      'trust only this certificate: sha256//… or a PEM file; may be repeated',
      collectText,
    )
    .option('--context <name>', 'context to save the login in; default: that of the server, or a new one')
    .option('--no-browser', 'print a link, and ask for the code that its page shows; the default over SSH')
    .addHelpText(
      'after',
      formatExamples([
        'login https://skep.example.org',
        'login https://10.0.0.1:4000 --pin tls-certificate.pem',
        'login --context shop --no-browser',
      ]),
    )
    .action((server: string | undefined, { browser, ...options }: LoginTarget & { browser: boolean }) =>
      logIn(runtime, { ...getRootOptions(command), ...options, ...(server && { server }) }, browser),
    );
};

export const addLogout = ({ env, signal }: CliRuntime, program: Command): void => {
  const summary = 'End the session of skep login';
  const command = program
    .command('logout')
    .summary(summary)
    .description(summary)
    .option('--context <name>', 'context to log out of; default: the current one')
    .addHelpText('after', formatExamples(['logout', 'logout --context shop']))
    .action(async (options: LoginTarget) => {
      const stored = readContexts(env);
      const target = { ...getRootOptions(command), ...options };
      if (Object.keys(stored.contexts).length === 0) return printError('You are not logged in.');
      const { name, context } = selectLoginContext(stored, target, env);
      if (!context.token) return printError(`You are not logged in to the context ${name}.`);
      const { createOauthClient } = await import('../login/oauth-client.ts');
      const client = createOauthClient({ url: context.server, pins: context.pins ?? [] }, signal);
      // The token leaves this machine also if the server does not respond.
      const { token: _, ...loggedOut } = getContext(stored, name);
      writeContexts(env, { ...stored, contexts: { ...stored.contexts, [name]: loggedOut } });
      await client.revokeToken(context.token).catch((error: unknown) => {
        throw Object.assign(error as Error, {
          hint: 'The token is deleted here, but its session stays open until it expires. End it in the console, under Settings → People',
        });
      });
      const next = context.key ? 'Commands use its API key again.' : 'Log in again: skep login';
      process.stdout.write(`Logged out of the context ${name}. ${next}\n`);
    });
};
