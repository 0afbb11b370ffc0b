// Decides whether a host is this machine, to which a connection needs no TLS.

const ipv4Pattern = /^\d+(\.\d+)*$/;
const ipv6Pattern = /^[\da-f.]*(:[\da-f.]*)+$/;
/** 127.0.0.0/8, ::1, and the former mapped into IPv6, as the URL standard writes them. */
const canonicalLoopbackPattern = /^(127\.[\d.]+|\[::1\]|\[::ffff:7f[\da-f]{2}:[\da-f]+\])$/;

/**
 * Accepts `localhost` and every notation of a loopback address. Any other name can resolve to another machine, also
 * `127.example.org`.
 * @param host a hostname or an IP address, without a port. IPv6 addresses may have brackets.
 */
export const isLoopbackHost = (host: string): boolean => {
  const name = host.toLowerCase().replace(/^\[(.*)\]$/, '$1');
  const isIpv4 = ipv4Pattern.test(name);
  if (!isIpv4 && !ipv6Pattern.test(name)) return name === 'localhost';
  const url = isIpv4 ? `http://${name}` : `http://[${name}]`;
  return URL.canParse(url) && canonicalLoopbackPattern.test(new URL(url).hostname);
};
