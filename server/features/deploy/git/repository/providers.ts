// What some providers of git hosting need in place of Skep's defaults.

/**
 * Returns the user name that is sent with a token if none is saved. Most providers accept any name. Bitbucket
 * Cloud has one for API tokens, which start with ATATT, and one for access tokens and OAuth.
 */
export const getDefaultUsername = (host: string, token: string): string => {
  if (token.startsWith('ATATT')) return 'x-bitbucket-api-token-auth';
  return token.startsWith('ATCTT') || /^(www\.)?bitbucket\.org$/.test(host) ? 'x-token-auth' : 'git';
};

/** Azure DevOps accepts no other type of SSH key. */
export const requiresRsaKey = (host: string): boolean =>
  host === 'ssh.dev.azure.com' || host.endsWith('.visualstudio.com');
