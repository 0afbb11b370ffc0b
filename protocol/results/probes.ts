// Results of the commands that test ports between hosts.
import * as z from 'zod/mini';

const ipAddress = z.string().check(z.regex(/^[\da-f.:]{2,45}$/));

const listeningPoint = z.object({
  address: z.string(),
  port: z.number(),
  protocol: z.enum(['tcp', 'udp']),
  /** HELD: another process listens there, usually the engine. NOT_LOCAL: the host does not have the address. */
  state: z.enum(['LISTENING', 'HELD', 'NOT_LOCAL', 'FAILED']),
  detail: z.nullable(z.string()),
});
export type ListeningPoint = z.infer<typeof listeningPoint>;

const interfaceMtu = z.object({ name: z.string(), mtu: z.number() });
export type InterfaceMtu = z.infer<typeof interfaceMtu>;

export const answerProbesResult = z.object({
  points: z.array(listeningPoint),
  interfaces: z.array(interfaceMtu),
  /** The host's clock, in milliseconds since 1970. */
  clockMs: z.number(),
});

const probeOutcome = z.object({
  /** ANSWERED: the peer knew the nonce. CONNECTED: it only accepted the connection. SILENT: the probe timed out. */
  outcome: z.enum(['ANSWERED', 'CONNECTED', 'REFUSED', 'SILENT', 'FAILED']),
  /** The system's error code, such as EHOSTUNREACH. */
  detail: z.nullable(z.string()),
});
export type ProbeOutcome = z.infer<typeof probeOutcome>;

/** `localPort` is null if the peer did not accept the connection. */
const peerConnection = z.object({ routeSource: ipAddress, localPort: z.nullable(z.number()) });
export type PeerConnection = z.infer<typeof peerConnection>;

export const sendProbesResult = z.object({
  /** In the order of the probes. */
  outcomes: z.array(probeOutcome),
  /** The result of `sourceProbe`. Null if the host lacks the source address or a route. */
  connection: z.nullish(peerConnection),
});

export const countDatagramsResult = z.object({
  /** Null if the agent is not in the network namespace that has the address, or cannot read its counters. */
  count: z.nullable(z.number()),
  /** The agent's monotonic clock at the time of the reading. */
  atMs: z.number(),
  /** The remote addresses that match the command's `connection`. */
  peerAddresses: z.optional(z.array(ipAddress)),
});

export const readDataPathAddressesResult = z.object({ addresses: z.array(z.string()) });

export const sendDatagramsResult = z.object({
  /** OUT_OF_RANGE, NOT_A_MEMBER, or the system's error code, such as EPERM. Null if all datagrams were sent. */
  error: z.nullable(z.string()),
});

export const readOverlayStateResult = z.object({
  /** The addresses of the engine's gossip peers, including its own. Empty if they are unknown. */
  peers: z.array(z.string()),
  /** For each network of the command, the tasks that the engine knows on it, or null if that is unknown. */
  taskIds: z.array(z.nullable(z.array(z.string()))),
});
