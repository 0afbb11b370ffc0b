// Validates the URLs that this server posts to: HTTPS to any host, plain HTTP only to this machine, and no
// credentials in the URL.

import { BlockList, isIP } from 'node:net';
import { isLoopbackHost } from '../../shared/loopback.ts';

/**
 * Cloud metadata services use link-local addresses, and give the machine's credentials to any program on it.
 */
const linkLocal = new BlockList();
linkLocal.addSubnet('169.254.0.0', 16, 'ipv4');
linkLocal.addSubnet('fe80::', 10, 'ipv6');

export const isLinkLocal = (address: string): boolean => {
  const version = isIP(address);
  return version !== 0 && linkLocal.check(address, version === 4 ? 'ipv4' : 'ipv6');
};

/**
 * Returns null if the URL is invalid or not allowed. It may contain a secret, so callers must not repeat it
 * in an error.
 */
export const parseOutboundUrl = (text: string): URL | null => {
  const url = URL.parse(text);
  const isSafe =
    url !== null &&
    url.username === '' &&
    url.password === '' &&
    (url.protocol === 'https:' || (url.protocol === 'http:' && isLoopbackHost(url.hostname)));
  return isSafe ? url : null;
};
