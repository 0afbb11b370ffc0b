// A checksum of 128 bits for the contents of a volume: GMAC (NIST SP 800-38D) with a fixed key. It finds accidental
// damage, not forgery. A copy computes it three times while its service is down, and SHA-256 would take most of that
// time on a processor without instructions for it. Agents compare their results, so it must never change.
import { createCipheriv } from 'node:crypto';

export function createDigest() {
  const gmac = createCipheriv('aes-128-gcm', Buffer.alloc(16), Buffer.alloc(12));
  return {
    /** GMAC is GCM with additional data only. */
    update: (data: Buffer): void => void gmac.setAAD(data),
    finish: (): string => {
      gmac.final();
      return gmac.getAuthTag().toString('hex');
    },
  };
}
