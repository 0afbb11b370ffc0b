// Executes the preflight commands: responding to probes of this host's ports, and probing other hosts.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { HostNetwork } from '../observe/host-network.ts';
import { readInterfaceMtus } from '../observe/interface-mtu.ts';
import type { ProbeListener } from './probe-listen.ts';

/**
 * Opens the ports briefly. It also returns this host's clock and MTUs, which the preflight needs at the same
 * time.
 */
export async function answerProbes(
  listener: ProbeListener,
  body: CommandBodyOf<'AnswerProbes'>,
): Promise<ResultOf<'AnswerProbes'>> {
  const points = await listener.answer(body);
  return { points, interfaces: readInterfaceMtus(), clockMs: Date.now() };
}

/** Returns the outcome of each probe, in the order of the command. */
export async function probePorts(
  network: HostNetwork,
  body: CommandBodyOf<'SendProbes'>,
): Promise<ResultOf<'SendProbes'>> {
  const probes = body.probes.map((probe) => ({ ...probe, source: probe.source ?? null }));
  const outcomes = await network.sendProbes({ nonce: body.nonce, probes, timeoutMs: body.timeoutMs });
  if (!body.sourceProbe) return { outcomes };
  return { outcomes, connection: await network.connectToPeer(body.sourceProbe) };
}
