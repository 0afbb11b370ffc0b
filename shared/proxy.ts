// Chooses the proxy for a URL from HTTPS_PROXY, HTTP_PROXY and NO_PROXY, by the rules of curl and Docker.
// The package proxy-from-env is not used: it knows neither subnets nor the subdomains of `example.org` in NO_PROXY.

import { BlockList, isIP } from 'node:net';
import { isLoopbackHost } from './loopback.ts';

/** No tunnel was opened, so the target has received nothing. The message never contains the proxy's password. */
export class ProxyError extends Error {
  override name = 'ProxyError';
  readonly code = 'PROXY_FAILED';
}

/** The entry of NO_PROXY with which Chromium, too, sends loopback addresses through the proxy. */
const proxyLoopback = '<-loopback>';

const readVariable = (env: NodeJS.ProcessEnv, name: string): string =>
  (env[name.toLowerCase()] || env[name] || '').trim();

const removeBrackets = (host: string): string => host.replace(/^\[(.*)\]$/, '$1');

const isInSubnet = (host: string, subnet: string): boolean => {
  const [address = '', prefix] = subnet.split('/');
  const version = isIP(address);
  const maxBits = version === 4 ? 32 : 128;
  const bits = prefix === undefined ? maxBits : /^\d+$/.test(prefix) ? Number(prefix) : Number.NaN;
  if (version === 0 || isIP(host) === 0 || !(bits <= maxBits)) return false;
  const list = new BlockList();
  list.addSubnet(address, bits, version === 4 ? 'ipv4' : 'ipv6');
  return list.check(host, isIP(host) === 4 ? 'ipv4' : 'ipv6');
};

/** A proxy would take these hosts for itself. */
const isLocalTarget = (host: string): boolean =>
  isLoopbackHost(host) || host.endsWith('.localhost') || host === '0.0.0.0' || host === '::';

const matchesEntry = (host: string, port: string, entry: string): boolean => {
  if (entry === '*') return true;
  const [, pattern = entry, entryPort = port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (entryPort !== port) return false;
  if (isIP(host) !== 0) return isInSubnet(host, removeBrackets(pattern));
  const domain = pattern.replace(/^\*?\.|\.$/g, '');
  return host === domain || host.endsWith(`.${domain}`);
};

/**
 * @param url an HTTP or WebSocket URL. Other URLs, such as those of unix sockets, have no proxy.
 * @returns null to connect directly.
 * @throws ProxyError when the variable is not the URL of an HTTP or HTTPS proxy.
 */
export const findProxy = (url: URL, env: NodeJS.ProcessEnv = process.env): URL | null => {
  if (!/^(http|ws)s?:$/.test(url.protocol)) return null;
  const isSecure = url.protocol === 'https:' || url.protocol === 'wss:';
  const variable = isSecure ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const value = readVariable(env, variable);
  if (value === '') return null;

  const host = removeBrackets(url.hostname).replace(/\.$/, '');
  const port = url.port || (isSecure ? '443' : '80');
  const exceptions = readVariable(env, 'NO_PROXY')
    .toLowerCase()
    .split(/[\s,]+/)
    .filter((entry) => entry !== '');
  if (isLocalTarget(host) && !exceptions.includes(proxyLoopback)) return null;
  if (exceptions.some((entry) => matchesEntry(host, port, entry))) return null;

  const proxy = URL.parse(value.includes('://') ? value : `http://${value}`);
  if (proxy === null || !/^https?:$/.test(proxy.protocol))
    throw new ProxyError(`${variable} is not an HTTP or HTTPS proxy, such as http://proxy.example.org:3128`);
  return proxy;
};
