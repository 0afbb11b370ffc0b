// Sends probes to ports of other hosts and reports the outcomes. The server interprets them.

import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { ProbeOutcome } from '../../protocol/results/probes.ts';
import {
  deriveProbeTokens,
  findEndpointProblem,
  getErrorCode,
  getUdpType,
  type ProbePoint,
} from './probe-wire.ts';

/** One port of another host. */
export type Probe = ProbePoint & {
  /** The local source address, or null to let the kernel choose. */
  readonly source: string | null;
  /** Whether an agent responds there. If not, no data is sent, and an accepted connection is enough. */
  readonly greet: boolean;
};

/** Probes are resent, because a packet can be lost without being filtered. */
const resendMs = 300;
const maxTimeoutMs = 30_000;

/** Sends all probes in parallel. It never rejects: a probe's error becomes its outcome. */
export function sendProbes({
  nonce,
  probes,
  timeoutMs,
}: {
  nonce: string;
  probes: readonly Probe[];
  timeoutMs: number;
}): Promise<ProbeOutcome[]> {
  const cappedTimeoutMs = Math.min(timeoutMs, maxTimeoutMs);
  return Promise.all(
    probes.map(async (probe) => {
      const problem =
        findEndpointProblem(probe) ??
        findEndpointProblem({ ...probe, address: probe.source ?? probe.address });
      if (problem !== null) return { outcome: 'FAILED' as const, detail: problem };
      const send = probe.protocol === 'tcp' ? sendTcp : sendUdp;
      return await send(nonce, probe, cappedTimeoutMs).catch(toFailedOutcome);
    }),
  );
}

function toFailedOutcome(error: unknown): ProbeOutcome {
  const detail = getErrorCode(error);
  return { outcome: detail === 'ECONNREFUSED' ? 'REFUSED' : 'FAILED', detail };
}

async function sendTcp(nonce: string, probe: Probe, timeoutMs: number): Promise<ProbeOutcome> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const outcome = await tryTcp(nonce, probe, deadline - performance.now());
    // An engine that has just started may not be listening yet.
    const shouldRetry =
      outcome.outcome === 'REFUSED' && !probe.greet && performance.now() + resendMs < deadline;
    if (!shouldRetry) return outcome;
    await delay(resendMs);
  }
}

function tryTcp(nonce: string, probe: Probe, timeoutMs: number): Promise<ProbeOutcome> {
  return new Promise((resolve) => {
    const { request, response } = deriveProbeTokens(nonce, probe);
    let isConnected = false;
    let received = Buffer.alloc(0);
    const socket = connect({
      host: probe.address,
      port: probe.port,
      ...(probe.source === null ? {} : { localAddress: probe.source }),
    });
    const finish = (outcome: ProbeOutcome): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(outcome);
    };
    const accepted: ProbeOutcome = { outcome: 'CONNECTED', detail: null };
    const timer = setTimeout(
      () => finish(isConnected ? accepted : { outcome: 'SILENT', detail: null }),
      timeoutMs,
    );
    socket.on('connect', () => {
      isConnected = true;
      if (probe.greet) socket.write(request);
      else finish(accepted);
    });
    socket.on('data', (bytes: Buffer) => {
      received = Buffer.concat([received, bytes]);
      if (received.length >= response.length)
        finish(received.equals(response) ? { outcome: 'ANSWERED', detail: null } : accepted);
    });
    socket.on('error', (error) =>
      finish(isConnected ? { ...accepted, detail: getErrorCode(error) } : toFailedOutcome(error)),
    );
    socket.on('end', () => finish(accepted));
  });
}

function sendUdp(nonce: string, probe: Probe, timeoutMs: number): Promise<ProbeOutcome> {
  return new Promise((resolve) => {
    const { request, response } = deriveProbeTokens(nonce, probe);
    const socket = createSocket({ type: getUdpType(probe.address) });
    let isDone = false;
    const finish = (outcome: ProbeOutcome): void => {
      if (isDone) return;
      isDone = true;
      clearTimeout(timer);
      clearInterval(resendTimer);
      socket.close();
      resolve(outcome);
    };
    const send = (): void => socket.send(request, (error) => error && finish(toFailedOutcome(error)));
    const timer = setTimeout(() => finish({ outcome: 'SILENT', detail: null }), timeoutMs);
    const resendTimer = setInterval(() => isConnected && send(), resendMs);
    let isConnected = false;
    socket.on('error', (error) => finish(toFailedOutcome(error)));
    socket.on('message', (bytes) => bytes.equals(response) && finish({ outcome: 'ANSWERED', detail: null }));
    // The socket is connected, so that the kernel reports an ICMP refusal and accepts packets only from this
    // address.
    const connectSocket = (): void => {
      if (isDone) return;
      // Node's types omit the parameter. If there is no route, the callback receives the error and no event
      // follows.
      const onConnect = (error?: Error): void => {
        isConnected = error === undefined;
        if (error) finish(toFailedOutcome(error));
        else if (!isDone) send();
      };
      socket.connect(probe.port, probe.address, onConnect);
    };
    if (probe.source === null) connectSocket();
    else socket.bind({ address: probe.source, port: 0 }, connectSocket);
  });
}
