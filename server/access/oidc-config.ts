// Validates the OpenID Connect settings as a group, and reads their files at startup.

import { readFileSync } from 'node:fs';
import { getErrorMessage } from '../../shared/error-message.ts';
import { isLoopbackHost } from '../../shared/loopback.ts';
import { type GroupRule, readGroupRules } from './oidc-groups.ts';
import type { OidcClient } from './oidc-provider.ts';

export type OidcConfig = {
  client: OidcClient;
  rules: readonly GroupRule[];
  combinesGroups: boolean;
  /** The provider's name on the sign-in page. */
  name: string;
};

export type OidcSettings = {
  SKEP_OIDC_ISSUER?: string | undefined;
  SKEP_OIDC_CLIENT_ID?: string | undefined;
  SKEP_OIDC_CLIENT_SECRET_FILE?: string | undefined;
  SKEP_OIDC_CLIENT_AUTH_METHOD?: string | undefined;
  SKEP_OIDC_SCOPES?: string | undefined;
  SKEP_OIDC_GROUPS_CLAIM: string;
  SKEP_OIDC_GROUPS?: string | undefined;
  SKEP_OIDC_COMBINE_GROUPS: boolean;
  SKEP_OIDC_NAME?: string | undefined;
};

/** @throws Error if the text is not a valid issuer URL. */
const parseIssuer = (text: string): URL => {
  const url = URL.parse(text);
  const isSafe =
    url !== null &&
    `${url.username}${url.password}${url.search}${url.hash}` === '' &&
    (url.protocol === 'https:' || (url.protocol === 'http:' && isLoopbackHost(url.hostname)));
  if (!url || !isSafe)
    throw new Error(
      'SKEP_OIDC_ISSUER: must be an https address without user, query and fragment; http only for this machine',
    );
  return url;
};

/** @throws Error if the file is unreadable or empty. */
const readClientSecret = (file: string): string => {
  let text = '';
  try {
    text = readFileSync(file, 'utf8').trim();
  } catch (error) {
    const reason = error instanceof Error && 'code' in error ? error.code : 'unknown';
    throw new Error(`SKEP_OIDC_CLIENT_SECRET_FILE: ${file} cannot be read (${reason})`);
  }
  if (text === '') throw new Error(`SKEP_OIDC_CLIENT_SECRET_FILE: ${file} is empty`);
  return text;
};

/** @throws Error if the text names no method that sends a secret. */
const parseAuthMethod = (text: string): OidcClient['authMethod'] => {
  const [, name] = /^(?:client[_-]secret[_-])?(basic|post)$/.exec(text.trim().toLowerCase()) ?? [];
  if (name === undefined)
    throw new Error('SKEP_OIDC_CLIENT_AUTH_METHOD: must be client_secret_basic or client_secret_post');
  return name === 'basic' ? 'client_secret_basic' : 'client_secret_post';
};

const loadGroupRules = (file: string): readonly GroupRule[] => {
  try {
    return readGroupRules(file);
  } catch (error) {
    throw new Error(`SKEP_OIDC_GROUPS: ${file}: ${getErrorMessage(error)}`);
  }
};

/**
 * @param isReachedElsewhere browsers reach the server at an address that it does not know.
 * @returns null if OpenID Connect is not configured.
 * @throws Error with a message for the operator.
 */
export const parseOidcConfig = (
  {
    SKEP_OIDC_ISSUER: issuer,
    SKEP_OIDC_CLIENT_ID: clientId,
    SKEP_OIDC_CLIENT_SECRET_FILE: secretFile,
    SKEP_OIDC_CLIENT_AUTH_METHOD: authMethod,
    SKEP_OIDC_SCOPES: scopes,
    SKEP_OIDC_GROUPS_CLAIM: groupsClaim,
    SKEP_OIDC_GROUPS: groups,
    SKEP_OIDC_COMBINE_GROUPS: combinesGroups,
    SKEP_OIDC_NAME: name,
  }: OidcSettings,
  { isReachedElsewhere }: { isReachedElsewhere: boolean },
): OidcConfig | null => {
  if (issuer === undefined) {
    const orphaned = Object.entries({
      SKEP_OIDC_CLIENT_ID: clientId,
      SKEP_OIDC_CLIENT_SECRET_FILE: secretFile,
      SKEP_OIDC_CLIENT_AUTH_METHOD: authMethod,
      SKEP_OIDC_SCOPES: scopes,
      SKEP_OIDC_GROUPS: groups,
      SKEP_OIDC_NAME: name,
    }).find(([, value]) => value !== undefined);
    if (orphaned) throw new Error(`${orphaned[0]}: requires SKEP_OIDC_ISSUER`);
    return null;
  }
  const url = parseIssuer(issuer);
  if (clientId === undefined)
    throw new Error('SKEP_OIDC_CLIENT_ID: required with SKEP_OIDC_ISSUER; your provider shows it');
  if (groups === undefined)
    throw new Error(
      'SKEP_OIDC_GROUPS: required with SKEP_OIDC_ISSUER; the path of a file with the rights of each group',
    );
  if (authMethod !== undefined && secretFile === undefined)
    throw new Error('SKEP_OIDC_CLIENT_AUTH_METHOD: requires SKEP_OIDC_CLIENT_SECRET_FILE');
  if (scopes !== undefined && !scopes.split(/\s+/).includes('openid'))
    throw new Error('SKEP_OIDC_SCOPES: must contain openid');
  if (isReachedElsewhere)
    throw new Error(
      'SKEP_CONSOLE_URL: required with SKEP_OIDC_ISSUER if browsers use another address than the one that the server listens on',
    );
  return {
    client: {
      issuer: url.href,
      clientId,
      clientSecret: secretFile === undefined ? null : readClientSecret(secretFile),
      authMethod: authMethod === undefined ? null : parseAuthMethod(authMethod),
      scopes: scopes ?? 'openid profile email',
      groupsClaim,
    },
    rules: loadGroupRules(groups),
    combinesGroups,
    name: name ?? url.hostname,
  };
};
