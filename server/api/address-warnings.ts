// Returns startup warnings about addresses that are valid but break a part of Skep.
import type { Config } from '../config/config.ts';

export const findAddressWarnings = ({
  behindProxy,
  consoleUrl,
}: Pick<Config, 'behindProxy' | 'consoleUrl'>): string[] => {
  if (consoleUrl === null)
    return behindProxy
      ? [
          'SKEP_BEHIND_PROXY is set without SKEP_CONSOLE_URL, so links point past the proxy. Set SKEP_CONSOLE_URL to the proxy’s address, such as https://skep.example.org',
        ]
      : [];
  const { origin, pathname } = new URL(consoleUrl);
  const path = pathname.replace(/\/+$/, '');
  // It is no error, because agents and the API do work behind a proxy that removes the path.
  return path === ''
    ? []
    : [
        `SKEP_CONSOLE_URL has the path ${path}, but the console works only at the root of a host name: its pages will be blank. Give Skep a host name or port of its own. The API and skep work at ${origin}${path}/graphql if the proxy removes the path`,
      ];
};
