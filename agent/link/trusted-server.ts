// Whether the other end of a new connection is the server that this agent trusts: it signs first.
import { createHash } from 'node:crypto';
import {
  formatServerProof,
  formatTermProof,
  type HandshakeContext,
  type Welcome,
} from '../../protocol/messages.ts';
import { verifySignature } from '../../shared/signature.ts';

/** The other side is not the server that this agent trusts; nothing was told to it. */
export class UntrustedServer extends Error {}

/** Another server has taken over from this one; its commands are late. */
export class FormerServer extends Error {}

/**
 * The term of a verified server, for the agent to keep. A server without terms is the only one of its database.
 *
 * @param last - the highest that this agent has seen
 * @throws FormerServer, UntrustedServer
 */
export function termOf({ publicKey, term }: Welcome, last: number, opening: HandshakeContext): number {
  if (term === undefined) return last;
  if (!verifySignature(publicKey, formatTermProof(opening, term.number), term.signature))
    throw new UntrustedServer('the server did not sign its term; something may intercept the connection');
  if (term.number < last) throw new FormerServer('another server has taken over from this one');
  return term.number;
}

/** What an enrolment pins of the server: the SHA-256 of its SPKI DER key, in base64url. */
export function pinOf(publicKey: string): string {
  return createHash('sha256').update(Buffer.from(publicKey, 'base64url')).digest('base64url');
}

/**
 * Holds the welcome against what the agent trusts.
 *
 * @param trusted - the server key kept at enrolment, or before it the pin of the enrolment
 * @throws UntrustedServer
 */
export function verifyServer(
  { publicKey, generation, signature }: Welcome,
  trusted: { serverKey: string } | { pin: string },
  opening: HandshakeContext,
): void {
  const isKnownKey = 'pin' in trusted ? pinOf(publicKey) === trusted.pin : publicKey === trusted.serverKey;
  if (!isKnownKey) throw new UntrustedServer('the server’s key is not the one that this agent trusts');
  if (!verifySignature(publicKey, formatServerProof(opening, generation), signature)) {
    throw new UntrustedServer('the server did not prove its key; something may intercept the connection');
  }
}
