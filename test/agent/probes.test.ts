// Probes between agents work only between peers that have the nonce, and only for the requested duration.
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { afterEach, it as baseIt, expect } from 'vitest';
import { createProbeListener } from '../../agent/commands/probe-listen.ts';
import { type Probe, sendProbes } from '../../agent/commands/probe-send.ts';
import { deriveProbeTokens, type ProbePoint, probeBytes } from '../../agent/commands/probe-wire.ts';
import { reservePort } from '../../lab/processes.ts';
import { needsLinux } from '../support/linux.ts';
import { until } from '../support/until.ts';

const it = baseIt.skipIf(needsLinux('loopback addresses other than 127.0.0.1'));

const nonce = 'nonce of one preflight';
const address = '127.0.0.2';
/** Long enough for a busy machine to answer. */
const timeoutMs = 1_500;
const listener = createProbeListener();
const cleanUps: (() => void)[] = [];

afterEach(async () => {
  await listener.close();
  for (const cleanUp of cleanUps.splice(0)) cleanUp();
});

const bothAt = (port: number): ProbePoint[] => [
  { address, port, protocol: 'tcp' },
  { address, port, protocol: 'udp' },
];
const send = async (points: readonly ProbePoint[], more: Partial<Probe> & { with?: string } = {}) => {
  const { with: own = nonce, ...rest } = more;
  const probes = points.map((point) => ({ ...point, source: '127.0.0.3', greet: true, ...rest }));
  return (await sendProbes({ nonce: own, probes, timeoutMs })).map(({ outcome }) => outcome);
};

it('responds over TCP and UDP to a peer with the nonce, only on the requested address', async () => {
  const points = bothAt(await reservePort());
  const states = await listener.answer({ nonce, points, seconds: 10 });
  expect(states.map(({ state }) => state)).toEqual(['LISTENING', 'LISTENING']);
  expect(await send(points)).toEqual(['ANSWERED', 'ANSWERED']);
  const elsewhere = points.map((point) => ({ ...point, address: '127.0.0.4' }));
  expect(await send(elsewhere)).toEqual(['REFUSED', 'REFUSED']);
});

it('a peer without the nonce gets no response, and cannot respond in place of the agent', async () => {
  const points = bothAt(await reservePort());
  await listener.answer({ nonce, points, seconds: 10 });
  expect(await send(points, { with: 'another nonce' })).toEqual(['CONNECTED', 'SILENT']);

  const port = await reservePort();
  const server = createServer((socket) => socket.write(Buffer.alloc(probeBytes)));
  const udp: UdpSocket = createSocket('udp4');
  cleanUps.push(
    () => server.close(),
    () => udp.close(),
  );
  udp.on('message', (_, from) => udp.send(Buffer.alloc(probeBytes), from.port, from.address));
  server.listen(port, address);
  udp.bind(port, address);
  await Promise.all([once(server, 'listening'), once(udp, 'listening')]);
  expect(await send(bothAt(port))).toEqual(['CONNECTED', 'SILENT']);
});

it('nothing is amplified, and the nonce itself does not cross the network', () => {
  for (const point of bothAt(7_946)) {
    const { request, response } = deriveProbeTokens(nonce, point);
    expect([request.length, response.length]).toEqual([probeBytes, probeBytes]);
    expect(request.equals(response)).toBe(false);
    expect(Buffer.concat([request, response]).includes(nonce)).toBe(false);
  }
});

it('stops listening on timeout and on request', async () => {
  const points = bothAt(await reservePort());
  await listener.answer({ nonce, points, seconds: 0.2 });
  await until(
    async () => (await send(points)).every((outcome) => outcome === 'REFUSED'),
    'the ports are free again',
  );
  await listener.answer({ nonce, points, seconds: 10 });
  expect(await send(points)).toEqual(['ANSWERED', 'ANSWERED']);
  await listener.answer({ nonce, points: [], seconds: 0 });
  expect(await send(points)).toEqual(['REFUSED', 'REFUSED']);
});

it('two preflights share a port, and ending one does not affect the other', async () => {
  const points = bothAt(await reservePort());
  const second = 'another preflight';
  for (const of of [nonce, second]) {
    const states = await listener.answer({ nonce: of, points, seconds: 10 });
    expect(states.map(({ state }) => state)).toEqual(['LISTENING', 'LISTENING']);
  }
  await listener.answer({ nonce, points: [], seconds: 0 });
  expect(await send(points)).toEqual(['CONNECTED', 'SILENT']);
  expect(await send(points, { with: second })).toEqual(['ANSWERED', 'ANSWERED']);
});

it('reports what occupies a port and which address is not the host’s; connects to an occupied port without sending data', async () => {
  const port = await reservePort();
  const received: Buffer[] = [];
  const server = createServer((socket) => socket.on('data', (bytes) => received.push(bytes)));
  cleanUps.push(() => server.close());
  server.listen(port, address);
  await once(server, 'listening');
  const points: ProbePoint[] = [
    { address, port, protocol: 'tcp' },
    { address: '203.0.113.5', port, protocol: 'udp' },
  ];
  const states = await listener.answer({ nonce, points, seconds: 10 });
  expect(states.map(({ state }) => state)).toEqual(['HELD', 'NOT_LOCAL']);
  expect(await send(points.slice(0, 1), { greet: false })).toEqual(['CONNECTED']);
  expect(received).toEqual([]);
});

it('a probe from an address that is not the host’s fails with the system error', async () => {
  const points = bothAt(await reservePort());
  const probes = points.map((point) => ({ ...point, source: '203.0.113.5', greet: true }));
  expect(await sendProbes({ nonce, probes, timeoutMs })).toEqual([
    { outcome: 'FAILED', detail: 'EADDRNOTAVAIL' },
    { outcome: 'FAILED', detail: 'EADDRNOTAVAIL' },
  ]);
});

it('a probe to an unroutable address fails without an uncaught exception', async () => {
  // The kernel refuses to connect to the broadcast address of the loopback network, and nothing leaves this machine.
  const points = bothAt(await reservePort()).map((point) => ({ ...point, address: '127.255.255.255' }));
  const probes = points.map((point) => ({ ...point, source: null, greet: true }));
  expect(await sendProbes({ nonce, probes, timeoutMs })).toEqual([
    { outcome: 'FAILED', detail: 'ENETUNREACH' },
    { outcome: 'FAILED', detail: 'EACCES' },
  ]);
});

it('reports an invalid IP address or port', async () => {
  // The system would read `127.1` as a loopback address, without asking a DNS server.
  const points = [
    ...bothAt(0),
    ...bothAt(70_000),
    ...bothAt(9).map((point) => ({ ...point, address: '127.1' })),
  ];
  expect(await send(points)).toEqual(points.map(() => 'FAILED'));
  const states = await listener.answer({ nonce, points, seconds: 10 });
  expect(states.map(({ state }) => state)).toEqual(points.map(() => 'FAILED'));
});

it('disconnects a peer that sends garbage', async () => {
  const [point] = bothAt(await reservePort());
  if (!point) throw new Error('no point');
  await listener.answer({ nonce, points: [point], seconds: 10 });
  const socket = connect({ host: point.address, port: point.port });
  const answered: Buffer[] = [];
  socket.on('data', (bytes) => answered.push(bytes));
  socket.on('error', () => undefined);
  socket.write(Buffer.alloc(4_096, 'x'));
  await once(socket, 'close');
  expect(answered).toEqual([]);
});

it('reports an engine’s refused connection only if it persists, because a starting engine listens a moment later', async () => {
  const port = await reservePort();
  const [point] = bothAt(port);
  if (!point) throw new Error('no point');
  const sent = sendProbes({
    nonce,
    probes: [{ ...point, source: null, greet: false }],
    timeoutMs: 1_500,
  });
  const refused = connect({ host: address, port });
  await once(refused, 'error');
  const server = createServer();
  cleanUps.push(() => server.close());
  server.listen(port, address);
  expect(await sent).toEqual([{ outcome: 'CONNECTED', detail: null }]);
});
