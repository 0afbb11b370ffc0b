// Checks whether an audit log head that an agent presents was signed by this server.
import { LRUCache } from 'lru-cache';
import { formatAuditHead } from '../../../protocol/head-text.ts';
import type { SignedHead } from '../../../protocol/messages.ts';
import { verifyHeadSignature } from '../../audit/signing-keys.ts';
import type { ServerIdentity } from './server-identity.ts';

export type IsOurHead = (head: SignedHead) => boolean;

/** A thousand agents that reconnect at once all hold the newest head or one of the last few. */
const maxCachedHeads = 200;

export const createIsOurHead = (identity: ServerIdentity): IsOurHead => {
  // Only valid heads are cached, so that forged ones cannot fill the cache.
  const verified = new LRUCache<string, true>({ max: maxCachedHeads });
  return (head) => {
    if (head.server !== identity.id) return false;
    const key = `${formatAuditHead(head)}\n${head.signature}`;
    if (verified.has(key)) return true;
    const isOurs = verifyHeadSignature(identity, head);
    if (isOurs) verified.set(key, true);
    return isOurs;
  };
};
