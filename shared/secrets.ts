// The patterns of tokens and keys, which redact.ts removes from all text that is stored or shown.

export const secretPatterns: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  // Version 2 of a join token is that of a swarm in FIPS mode.
  [/(SWMTKN-\d+|SWMKEY-\d+)-[\w+/=-]+/g, '$1-[redacted]'],
  [/(skep_key_[A-Za-z0-9-]+)_[\w-]+/g, '$1_[redacted]'],
  [/(skep_ticket|skep_invitation|skep_session|skep_token|skep_signin|skep_hook)_[\w-]+/g, '$1_[redacted]'],
  [/(whsec_)[\w+/=-]+/g, '$1[redacted]'],
  [/(skep_enr_[\w-]+)\.[\w-]+(?:\.[\w-]+)?/g, '$1.[redacted]'],
  // Also matches a truncated key. In JSON its line endings are escaped, with more backslashes for each level
  // of nesting, and a quote ends it.
  [
    /-----BEGIN [A-Z ]*PRIVATE KEY-----(?:[\w+/=:,\s]|-(?!-)|\\+[nrt])*(?:-----END [A-Z ]*PRIVATE KEY-----)?/g,
    '[redacted private key]',
  ],
];

/**
 * Replaces swarm join tokens and unlock keys (`SWMTKN-1-…`, `SWMKEY-1-…`), API keys
 * (`skep_key_<id>_<secret>`), enrolments (`skep_enr_<id>.<secret>.<pin>`), tickets (`skep_ticket_…`),
 * invitations (`skep_invitation_…`), sessions (`skep_session_…`), tokens (`skep_token_…`),
 * sign-ins and OAuth codes (`skep_signin_…`), webhook secrets
 * (`whsec_…`, `skep_hook_…`) and PEM private keys anywhere in a text. Ids are preserved, so that the row can still be found.
 * This is only a safety net: no code passes a secret to a log on purpose.
 */
export const scrubSecrets = (text: string): string =>
  secretPatterns.reduce((clean, [pattern, replacement]) => clean.replace(pattern, replacement), text);
