// Reads from /proc whether the agent shares the network namespace of its engine, and whether gossip runs there.
import { readFileSync } from 'node:fs';

/** Matches a local address with the port 7946, which the kernel prints in hexadecimal. */
const gossipSocketPattern = /^\s*\d+: [0-9A-F]+:1F0A /m;

export function readProcFile(name: string): string | null {
  try {
    return readFileSync(`/proc/net/${name}`, 'utf8');
  } catch {
    return null;
  }
}

/**
 * An engine creates this bridge for its first overlay network, and keeps it. An agent in a container with its own
 * network does not see the bridge, nor does one whose engine runs in a virtual machine.
 */
export function sharesEngineNetwork(): boolean {
  return /^\s*docker_gwbridge:/m.test(readProcFile('dev') ?? '');
}

/** Reads the UDP sockets, because a busy host has far more TCP sockets. A table that cannot be read proves no fault. */
export function isGossipListening(): boolean {
  const ipv4 = readProcFile('udp');
  return (
    ipv4 === null || gossipSocketPattern.test(ipv4) || gossipSocketPattern.test(readProcFile('udp6') ?? '')
  );
}
