// Checks whether an audit log head that an agent presents was signed by this server.
import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { formatAuditHead } from '../../../protocol/head-text.ts';
import type { SignedHead } from '../../../protocol/messages.ts';
import { verifyHeadSignature } from '../../audit/signing-keys.ts';
import type { ServerIdentity } from './server-identity.ts';

export type IsOurHead = (head: SignedHead) => boolean;

/**
 * An agent holds up to 666 heads, and agents share most of them. A verification of the audit log reads them all in
 * turn, so a smaller cache would never have the next one.
 */
const maxCachedHeads = 5_000;

export const createIsOurHead = (identity: ServerIdentity): IsOurHead => {
  // Only valid heads are cached, so that forged ones cannot fill the cache.
  const verified = new LRUCache<string, true>({ max: maxCachedHeads });
  return (head) => {
    if (head.server !== identity.id) return false;
    const key = hash('sha256', `${formatAuditHead(head)}\n${head.signature}`, 'base64');
    if (verified.has(key)) return true;
    const isOurs = verifyHeadSignature(identity, head);
    if (isOurs) verified.set(key, true);
    return isOurs;
  };
};
