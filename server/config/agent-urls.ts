// SKEP_AGENT_URL: the address of each server that agents connect to, and which of them is this server's.
import * as z from 'zod';
import { withAgentPath } from '../../shared/agent-address.ts';

const isAgentUrl = (text: string): boolean => URL.canParse(text) && /^wss?:$/.test(new URL(text).protocol);

/** One or more URLs, separated by commas, in the form in which agents report them. */
export const agentUrlListSchema = z
  .string()
  .transform((text) => text.split(/[,\s]+/).filter((url) => url !== ''))
  .refine((urls) => urls.length > 0 && urls.every(isAgentUrl), {
    error: 'use an address such as wss://skep.example.org:4000/agent; separate several with commas',
  })
  .transform((urls) => [...new Set(urls.map((url) => new URL(withAgentPath(url)).href))]);

/**
 * Servers can share one list, but a host must download from the server that printed its install command,
 * because that command pins the server's certificate.
 *
 * @returns the URL with the host of the console or of the listener, otherwise the first.
 */
export const findOwnAgentUrl = (
  urls: readonly string[],
  { consoleUrl, host, port }: { consoleUrl: string | null; host: string; port: number },
): string | null => {
  const ownAddress = consoleUrl === null ? { host: `${host}:${port}`, hostname: host } : new URL(consoleUrl);
  return (
    urls.find((url) => new URL(url).host === ownAddress.host) ??
    urls.find((url) => new URL(url).hostname === ownAddress.hostname) ??
    urls[0] ??
    null
  );
};
