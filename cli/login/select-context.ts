// Decides in which context `skep login` saves its token.
import { sh } from '../../shared/shell-quote.ts';
import { usageError } from '../cli-error.ts';
import { assertContextName, type Context, type Contexts, getContext } from '../contexts.ts';
import { parsePins, requireTlsForPins } from '../pins.ts';
import { toGraphqlUrls } from '../settings.ts';

export type LoginTarget = { context?: string | undefined; server?: string | undefined; pin?: string[] };

type NamedContext = { name: string; context: Context };

const findContextOfServer = ({ current, contexts }: Contexts, url: string): string | undefined =>
  [...(current === null ? [] : [current]), ...Object.keys(contexts)].find((name) => {
    const server = contexts[name]?.server ?? '';
    return server === url || server.split(',').includes(url);
  });

/** A new context is named after the server's host, with a number if that name is taken. */
const createContextName = ({ contexts }: Contexts, url: string): string => {
  const host = new URL(url.split(',', 1)[0] ?? '').hostname.replace(/^\[|\]$/g, '').replace(/[^\w.-]/g, '-');
  let name = host;
  for (let number = 2; Object.hasOwn(contexts, name); number += 1) name = `${host}-${number}`;
  return name;
};

const selectByServer = (stored: Contexts, url: string, requestedName: string | undefined): NamedContext => {
  const name = requestedName ?? findContextOfServer(stored, url) ?? createContextName(stored, url);
  assertContextName(name);
  if (!Object.hasOwn(stored.contexts, name))
    return { name, context: { server: url, cluster: null, on: null, confirm: true } };
  const context = getContext(stored, name);
  // The context's key must never be sent to another server.
  if (context.server !== url && !context.server.split(',').includes(url))
    throw usageError(
      `Context ${name} is for another server.`,
      sh`Choose another name, or change it: skep context update ${name} --server ${url}`,
    );
  return { name, context };
};

/**
 * Returns an existing context with the requested pins, or a new one. The precedence is that of `resolveSettings`.
 * @throws CliError BAD_USAGE
 */
export const selectLoginContext = (
  stored: Contexts,
  target: LoginTarget,
  env: NodeJS.ProcessEnv,
): NamedContext => {
  const server = target.server ?? (target.context === undefined ? env.SKEP_SERVER : undefined);
  const savedName = target.context ?? (env.SKEP_CONTEXT || stored.current);
  const select = (): NamedContext => {
    if (server) return selectByServer(stored, toGraphqlUrls(server), target.context);
    if (savedName) return { name: savedName, context: getContext(stored, savedName) };
    throw usageError('No server given.', 'Run: skep login https://skep.example.org');
  };
  const { name, context } = select();
  const pins = target.pin
    ? parsePins(target.pin)
    : (context.pins ?? parsePins(env.SKEP_SERVER_PIN ? [env.SKEP_SERVER_PIN] : []));
  requireTlsForPins(context.server, pins);
  return { name, context: { ...context, ...(pins.length > 0 && { pins }) } };
};
