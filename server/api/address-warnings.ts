// Returns startup warnings about addresses that are valid but break a part of Skep.
import { isIP } from 'node:net';
import { isLoopbackHost } from '../../shared/loopback.ts';
import type { Config } from '../config/config.ts';

/** It is no error, because agents and the API do work behind a proxy that removes the path. */
const warnOfConsolePath = ({ consoleUrl }: Config): string | null => {
  if (consoleUrl === null) return null;
  const { origin, pathname } = new URL(consoleUrl);
  const path = pathname.replace(/\/+$/, '');
  return path === ''
    ? null
    : `SKEP_CONSOLE_URL has the path ${path}, but the console works only at the root of a host name: its pages will be blank, and skep login will not work. Give Skep a host name or port of its own. API keys work at ${origin}${path}/graphql if the proxy removes the path`;
};

const warnOfConsoleUrl = ({ consoleUrl }: Config): string | null => {
  if (consoleUrl === null)
    return 'SKEP_BEHIND_PROXY is set without SKEP_CONSOLE_URL, so links point past the proxy. Set SKEP_CONSOLE_URL to the proxy’s address, such as https://skep.example.org';
  const { protocol, hostname } = new URL(consoleUrl);
  return protocol === 'http:' && !isLoopbackHost(hostname)
    ? 'SKEP_CONSOLE_URL starts with http://, but behind a proxy, browsers accept the session cookie only over HTTPS. Set it to the proxy’s https:// address'
    : null;
};

const warnOfSelfSigned = ({ tls }: Config): string | null =>
  tls?.kind === 'self-signed'
    ? 'SKEP_TLS=self-signed is set behind a proxy. The proxy answers 502 unless it forwards to https:// and accepts this certificate. Otherwise, remove SKEP_TLS'
    : null;

/** A proxy on another machine may use the server's port number, but then the console's address has it too. */
const warnOfAgentUrl = ({ agentUrl, consoleUrl, port, tls }: Config): string | null => {
  if (agentUrl === null || consoleUrl === null || tls?.kind === 'files') return null;
  const url = new URL(agentUrl);
  return url.protocol === 'wss:' && url.port === String(port) && url.port !== new URL(consoleUrl).port
    ? `SKEP_AGENT_URL has the server’s own port ${port}, so agents and install commands miss the proxy and fail. Remove SKEP_AGENT_URL, and set SKEP_AGENT_SERVER of existing agents to the proxy’s address`
    : null;
};

const warnOfOpenPort = ({ host, port, tls, trustedProxies }: Config): string | null =>
  /^(0\.0\.0\.0|::)$/.test(host) && tls === null && trustedProxies === null
    ? `SKEP_HOST is ${host}, which opens port ${port} to the network without TLS, and any caller there can forge its address. Set SKEP_HOST=127.0.0.1. For a proxy in a container or on another machine, close the port to all others, and set SKEP_TRUSTED_PROXIES`
    : null;

const warnOfUntrustedLoopback = ({ host, trustedProxies: isTrusted }: Config): string | null =>
  isTrusted && isIP(host) !== 0 && isLoopbackHost(host) && !isTrusted(host, 0)
    ? `SKEP_TRUSTED_PROXIES lacks ${host}, from which the nearest proxy connects, so all callers get that address and share its rate limits. Add ${host} to the list`
    : null;

const proxyChecks = [
  warnOfConsoleUrl,
  warnOfSelfSigned,
  warnOfAgentUrl,
  warnOfOpenPort,
  warnOfUntrustedLoopback,
];

export const findAddressWarnings = (config: Config): string[] =>
  [warnOfConsolePath, ...(config.behindProxy ? proxyChecks : [])].flatMap((check) => check(config) ?? []);
