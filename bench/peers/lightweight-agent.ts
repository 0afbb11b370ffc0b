// Simulates the agent of a fleet host on a raw TCP socket. A thousand library WebSockets would cost the
// simulating process as much CPU as they cost the server, which would dominate the measurement on a two-core
// machine.
import { randomBytes, sign } from 'node:crypto';
import { connect } from 'node:net';
import type { CommandBody } from '../../protocol/commands.ts';
import { formatAgentProof, protocolName } from '../../protocol/messages.ts';
import type { Usage } from '../../protocol/usage.ts';
import type { FleetConnection, FleetHost } from '../../test/support/fleet.ts';
import { createFrameReader, encodeFrame, encodeTextFrame, opcodes } from './frames.ts';

export type AgentConnection = Pick<FleetConnection, 'ready' | 'attachedAtMs' | 'head' | 'ping' | 'cut'> & {
  reportUsage(usage: Usage): void;
  countAcceptedUsage(): number;
};

export class HandshakeTimeoutError extends Error {}
const handshakeTimeoutCode = 4408;

const createRequestFrame = (id: number, name: string, input: object = {}): Buffer =>
  encodeTextFrame({ id, ask: name, input });

const pingFrame = encodeFrame(opcodes.ping, Buffer.alloc(0));
const [attachId, reportId, listenId, witnessId, usageId, completeId] = [1, 2, 3, 4, 5, 6];
const listenFrame = createRequestFrame(listenId, 'listen');

/**
 * Builds everything that does not depend on the server's messages before any agent connects.
 * @param execute returns the result of a command, or undefined to leave the command unanswered.
 */
export const prepareAgent = (
  url: string,
  { host, engineId, privateKey, report }: FleetHost,
  execute: (body: CommandBody) => unknown = () => undefined,
): ((head: object | null) => AgentConnection) => {
  const { hostname, port, pathname } = new URL(url);
  const upgrade = Buffer.from(
    `GET ${pathname} HTTP/1.1\r\nHost: ${hostname}:${port}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
      `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${randomBytes(16).toString('base64')}\r\n` +
      `Sec-WebSocket-Protocol: ${protocolName}\r\n\r\n`,
  );
  const { bootId } = report as { bootId: string };
  const reportFrame = createRequestFrame(reportId, 'report', report);

  return (head) => {
    const nonce = randomBytes(32).toString('base64url');
    const socket = connect({ host: hostname, port: Number(port), noDelay: true });
    let attachedAtMs: number | null = null;
    let witnessedHead: object | null = null;
    let acceptedUsage = 0;
    const ready = new Promise<void>((resolve, reject) => {
      const fail = (reason: unknown): void => reject(new Error(String(reason)));
      const onMessage = (text: string): void => {
        const { welcome, id, failure, command, head: headMessage } = JSON.parse(text);
        if (failure) fail(failure.code);
        else if (id === usageId) acceptedUsage += 1;
        else if (command) {
          const result = execute(command.body);
          if (result !== undefined)
            socket.write(
              createRequestFrame(completeId, 'complete', { command: command.id, outcome: 'DONE', result }),
            );
        } else if (welcome) {
          const opening = { host, nonce, serverNonce: welcome.nonce, channel: 'none' };
          const proof = formatAgentProof(opening, { bootId, engineId });
          const signature = sign(null, Buffer.from(proof), privateKey).toString('base64url');
          socket.write(createRequestFrame(attachId, 'attach', { signature, bootId, engineId, head }));
        } else if (id === attachId) {
          attachedAtMs = performance.now();
          socket.write(reportFrame);
        } else if (id === reportId) {
          socket.write(listenFrame);
          resolve();
        } else if (headMessage?.head) {
          witnessedHead = headMessage.head;
          socket.write(
            createRequestFrame(witnessId, 'witness', { ask: null, heads: [witnessedHead], refused: null }),
          );
        }
      };
      const readFrames = createFrameReader((opcode, payload) => {
        if (opcode === opcodes.text) onMessage(payload.toString());
        else if (opcode === opcodes.ping) socket.write(encodeFrame(opcodes.pong, payload));
        else if (opcode === opcodes.close) {
          const code = payload.readUInt16BE(0);
          reject(new (code === handshakeTimeoutCode ? HandshakeTimeoutError : Error)(`closed ${code}`));
        }
      });
      socket.on('error', fail).once('close', () => fail('cut'));
      socket.once('data', (response) => {
        if (!response.includes('HTTP/1.1 101 ')) fail(response);
        // A ping can arrive together with the response.
        readFrames(response.subarray(response.indexOf('\r\n\r\n') + 4));
        socket.on('data', readFrames);
        socket.write(encodeTextFrame({ hello: { agent: host, nonce, binding: 'none' } }));
      });
      socket.write(upgrade);
    });
    ready.catch(() => undefined);
    return {
      ready,
      attachedAtMs: () => attachedAtMs,
      head: () => witnessedHead,
      reportUsage: (usage) => void socket.write(createRequestFrame(usageId, 'usage', usage)),
      countAcceptedUsage: () => acceptedUsage,
      ping: () => void socket.write(pingFrame),
      cut: () => void socket.destroy(),
    };
  };
};
