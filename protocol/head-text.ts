import type { SignedHead } from './messages.ts';

/** Returns the text that the server signs for a head of its audit log. */
export const formatAuditHead = ({
  server,
  generation,
  seq,
  hash,
  at,
}: Omit<SignedHead, 'signature'>): string =>
  ['skep-audit-head-v1', server, generation, seq, hash, at].join('\n');
