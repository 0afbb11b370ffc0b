// Sends GET requests to Portainer. The import has no other way to reach it, so it cannot change anything there.
import { get as getHttp, type IncomingMessage } from 'node:http';
import { get as getHttps } from 'node:https';
import { toSingleLine } from '../../shared/printable.ts';
import { findProxy } from '../../shared/proxy.ts';
import { CliError, usageError } from '../cli-error.ts';
import { createServerAgent } from '../server-agent.ts';

export type PortainerConnection = {
  url: URL;
  token: string;
  pins: readonly string[];
  ca: string | undefined;
};
export type GetJson = (path: string) => Promise<unknown>;

const timeoutMs = 30_000;
const maxResponseBytes = 64 * 1_024 * 1_024;
const addressHint = 'Use the address at which you open Portainer, such as https://portainer.example.org:9443';

/**
 * Accepts the address as a browser shows it, or that of the API. The result ends with a slash.
 * @throws CliError BAD_USAGE
 */
export const parsePortainerUrl = (text: string): URL => {
  const address = text.includes('://') ? text : `https://${text}`;
  const url = URL.canParse(address) ? new URL(address) : null;
  if (!url || !['http:', 'https:'].includes(url.protocol))
    throw usageError('The address of Portainer is not an HTTP or HTTPS URL.', addressHint);
  if (url.username || url.password)
    throw usageError('The address of Portainer contains a user or password.', 'Use --token-file instead');
  return new URL(`${url.origin}${url.pathname.replace(/(\/api)?\/*$/, '')}/`);
};

const readBody = async (response: IncomingMessage): Promise<string> => {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response) {
    size += chunk.length;
    if (size > maxResponseBytes) throw new Error('the response is larger than 64 MiB');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
};

const parseJson = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
};

const toConnectionError = (url: URL, { code = '', message }: NodeJS.ErrnoException): CliError =>
  new CliError(
    'unreachable',
    'UNREACHABLE',
    `Cannot read from Portainer at ${url.host}: ${toSingleLine(message)}${code && !message.includes(code) ? ` (${code})` : ''}.`,
    /CERT|SELF_SIGNED|UNABLE_TO_|PIN_MISMATCH/.test(code)
      ? 'The token was not sent. For Portainer’s own certificate, copy /data/certs/cert.pem from its container and add --pin cert.pem. For your own CA, add --ca-file FILE'
      : addressHint,
  );

export const createUnexpectedResponseError = (url: URL, detail: string): CliError =>
  new CliError(
    'failed',
    'NOT_PORTAINER',
    `${url.href} does not respond like Portainer: ${detail}.`,
    addressHint,
  );

const toResponseError = (url: URL, { statusCode, headers }: IncomingMessage, body: unknown): CliError => {
  const { message } = Object(body);
  // A redirect is not followed, because the token would go to its target.
  if (headers.location)
    return createUnexpectedResponseError(url, `it redirects to ${toSingleLine(headers.location)}`);
  if (typeof message !== 'string') return createUnexpectedResponseError(url, `HTTP status ${statusCode}`);
  if (statusCode === 401 || statusCode === 403)
    return new CliError(
      'denied',
      statusCode === 401 ? 'UNAUTHENTICATED' : 'FORBIDDEN',
      statusCode === 401
        ? 'Portainer does not accept the token.'
        : `Portainer refuses the request: ${toSingleLine(message)}.`,
      'Sign in to Portainer as an administrator, and create an access token under My account',
    );
  return new CliError('failed', 'PORTAINER_FAILED', `Portainer reports: ${toSingleLine(message)}.`);
};

/** The returned function throws a CliError, or an AbortError after Ctrl-C. */
export const createGetJson = (
  { url, token, pins, ca }: PortainerConnection,
  signal: AbortSignal,
): GetJson => {
  const proxy = findProxy(url);
  const isPlain = url.protocol === 'http:';
  const agent = isPlain && proxy === null ? undefined : createServerAgent(url, { proxy, pins, ca });
  // A session token is a JWT, and an access token is not.
  const headers = /^eyJ[\w-]*\.[\w-]+\.[\w-]+$/.test(token)
    ? { authorization: `Bearer ${token}` }
    : { 'x-api-key': token };
  const send = async (path: string): Promise<[IncomingMessage, string]> => {
    const timeout = AbortSignal.timeout(timeoutMs);
    const options = { agent, headers, signal: AbortSignal.any([signal, timeout]) };
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        (isPlain ? getHttp : getHttps)(new URL(`api/${path}`, url), options, resolve).on('error', reject);
      });
      return [response, await readBody(response)];
    } catch (error) {
      signal.throwIfAborted();
      throw toConnectionError(
        url,
        timeout.aborted ? new Error('no response in 30 seconds') : (error as Error),
      );
    }
  };
  return async (path) => {
    const [response, text] = await send(path);
    if (response.statusCode === 204) return null;
    const body = parseJson(text);
    if (response.statusCode !== 200) throw toResponseError(url, response, body);
    if (body === undefined) throw createUnexpectedResponseError(url, 'the response is not JSON');
    return body;
  };
};
