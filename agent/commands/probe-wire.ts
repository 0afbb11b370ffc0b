// The payloads of port probes. They are derived from the preflight's nonce, so third parties can neither
// respond nor get a response.
import { createHmac } from 'node:crypto';
import { isIP, isIPv6 } from 'node:net';

/** An endpoint that responds to probes. */
export interface ProbePoint {
  readonly address: string;
  readonly port: number;
  readonly protocol: 'tcp' | 'udp';
}

/**
 * The payloads of a probe and its response. They have the same length, which prevents traffic amplification.
 */
export interface ProbeTokens {
  readonly request: Buffer;
  readonly response: Buffer;
}

/** The length of a probe and of its response. */
export const probeBytes = 32;

/** Derives the payloads of one preflight for one port. The nonce itself is never sent between hosts. */
export function deriveProbeTokens(
  nonce: string,
  { port, protocol }: Omit<ProbePoint, 'address'>,
): ProbeTokens {
  const deriveToken = (kind: string): Buffer =>
    createHmac('sha256', nonce).update(`skep-probe ${kind} ${protocol} ${port}`).digest();
  return { request: deriveToken('ask'), response: deriveToken('answer') };
}

export function getUdpType(address: string): 'udp4' | 'udp6' {
  return isIPv6(address) ? 'udp6' : 'udp4';
}

/**
 * Returns why an endpoint is invalid, or null. Node would throw for some invalid values and look others up in
 * DNS.
 */
export function findEndpointProblem({ address, port }: Pick<ProbePoint, 'address' | 'port'>): string | null {
  if (isIP(address) === 0) return 'not an IP address';
  return port >= 1 && port <= 65_535 ? null : 'not a port';
}

/** Returns a code such as `EADDRINUSE`, or the message of an error without a code. */
export function getErrorCode(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return 'code' in error && typeof error.code === 'string' ? error.code : error.message;
}
