// Validates the URLs that this server posts to: HTTPS to any host, plain HTTP only to this machine, and no
// credentials in the URL.

export const isLoopbackUrl = ({ hostname }: URL): boolean =>
  ['127.0.0.1', '[::1]', 'localhost'].includes(hostname);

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
    (url.protocol === 'https:' || (url.protocol === 'http:' && isLoopbackUrl(url)));
  return isSafe ? url : null;
};
