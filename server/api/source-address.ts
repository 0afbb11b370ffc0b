// Determines the caller's address, for the audit log and the rate limits.
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import proxyAddr from 'proxy-addr';
import type { Config } from '../config/config.ts';
import type { IsTrustedProxy } from '../config/trusted-proxies.ts';

const isPeer: IsTrustedProxy = (_, hop) => hop === 0;

/** Some proxies, such as Azure's Application Gateway, append the port. */
const removePort = (entry: string): string => entry.replace(/^\[(.+)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2');

/**
 * Follows X-Forwarded-For backwards to the first address that is no trusted proxy. Without a list, only the peer of the
 * connection is trusted. The result is null for a direct request on the unix socket.
 */
export const createSourceAddressReader =
  ({ behindProxy, trustedProxies }: Pick<Config, 'behindProxy' | 'trustedProxies'>) =>
  (request: IncomingMessage): string | null => {
    let source = request.socket.remoteAddress ?? null;
    if (!behindProxy) return source;
    const isTrusted = trustedProxies ?? isPeer;
    for (const [hop, address] of proxyAddr.all(request).slice(1).map(removePort).entries()) {
      if ((source !== null && !isTrusted(source, hop)) || isIP(address) === 0) break;
      source = address;
    }
    return source;
  };
