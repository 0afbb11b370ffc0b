// Tests the TCP port of gossip. If only one direction is blocked, the engines keep losing and finding each other, so
// their lists of peers do not show it. The UDP port cannot be tested, because Docker logs every foreign datagram.
import type { Commands } from '../../hosts/agents/commands.ts';
import type { DataPathLink } from '../../hosts/preflight/check-data-paths.ts';
import { gossipPort } from '../../hosts/preflight/pairs.ts';
import { interpretOutcome } from '../../hosts/preflight/probe-ports.ts';
import { ignoreFailure } from '../../platform/failure.ts';

/** This allows for two lost packets. */
const connectTimeoutMs = 4_000;
const commandTimeoutMs = 10_000;

/** Returns undefined if that is unknown. */
export const isGossipPortOpen = async (
  commands: Pick<Commands, 'read'>,
  { from, to }: DataPathLink,
): Promise<boolean | undefined> => {
  const address = to.host.report?.swarm?.nodeAddress;
  if (!address || !from.host.report?.allow.includes('SendProbes')) return undefined;
  // The route chooses the source address, as it does for Docker's own connections.
  const probes = [{ address, port: gossipPort, protocol: 'tcp' as const, greet: false }];
  // No data is sent, so the nonce is not used.
  const body = { kind: 'SendProbes', nonce: 'none', probes, timeoutMs: connectTimeoutMs } as const;
  const outcome = (await commands.read(from.host.id, body, commandTimeoutMs).catch(ignoreFailure))
    ?.outcomes[0];
  const result = outcome && interpretOutcome('HELD', outcome).result;
  return result === undefined || result === 'UNTESTABLE' ? undefined : result === 'OPEN';
};
