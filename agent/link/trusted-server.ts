// Verifies that the other end of a new connection is the trusted server. The server signs first.
import { createHash } from 'node:crypto';
import {
  formatServerProof,
  formatTermProof,
  type HandshakeContext,
  type Welcome,
} from '../../protocol/messages.ts';
import { verifySignature } from '../../shared/signature.ts';

/** The other side is not the trusted server. No secret was sent to it. */
export class UntrustedServerError extends Error {}

/** Another server has taken over from this one, so its commands are stale. */
class FormerServerError extends Error {}

/**
 * Verifies the term of a verified server, and returns it for the agent to store. A server without terms is
 * the only one on its database.
 *
 * @param lastTerm - the highest term that this agent has seen
 * @throws FormerServerError, UntrustedServerError
 */
export function verifyTerm(
  { publicKey, term }: Welcome,
  lastTerm: number,
  opening: HandshakeContext,
): number {
  if (term === undefined) return lastTerm;
  if (!verifySignature(publicKey, formatTermProof(opening, term.number), term.signature))
    throw new UntrustedServerError(
      'the server did not sign its term; something may intercept the connection',
    );
  if (term.number < lastTerm) throw new FormerServerError('another server has taken over from this one');
  return term.number;
}

/** Returns the pin that an enrolment contains: the SHA-256 of the server's SPKI DER key, in base64url. */
function computeServerPin(publicKey: string): string {
  return createHash('sha256').update(Buffer.from(publicKey, 'base64url')).digest('base64url');
}

/**
 * Verifies the server's key and signature in the welcome.
 *
 * @param trusted - the server key stored at enrolment or, before that, the enrolment's pin
 * @throws UntrustedServerError
 */
export function verifyServer(
  { publicKey, generation, signature }: Welcome,
  trusted: { serverKey: string } | { pin: string },
  opening: HandshakeContext,
): void {
  const isKnownKey =
    'pin' in trusted ? computeServerPin(publicKey) === trusted.pin : publicKey === trusted.serverKey;
  if (!isKnownKey) throw new UntrustedServerError('the server’s key is not the one that this agent trusts');
  if (!verifySignature(publicKey, formatServerProof(opening, generation), signature)) {
    throw new UntrustedServerError(
      'the server did not prove its key; something may intercept the connection',
    );
  }
}
