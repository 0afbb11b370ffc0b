// Communicates with an agent using the messages of protocol/messages.ts.

import type { RawData } from 'ws';
import { parseBinaryFrame } from '../../../protocol/channel.ts';
import { agentMessageSchema } from '../../../protocol/messages.ts';
import { parseJson } from '../../../shared/json.ts';
import { Failure } from '../../platform/failure.ts';
import type { AgentSession } from './agent-session.ts';

/** The message transport of one agent. Its messages are delivered in order. */
export type AgentTransport = {
  send(message: string): void;
  close(code: number, reason: string): void;
  onMessage(handler: (frame: RawData) => Promise<void>): void;
};

/**
 * Agents get the same errors as API callers: a code and a message, never the details of an unexpected error.
 */
export type MaskError = (error: unknown) => { code: string; message: string };

export const serveAgent = (transport: AgentTransport, session: AgentSession, maskError: MaskError): void => {
  const send = (message: object): void => transport.send(JSON.stringify(message));
  let isGreeted = false;
  let isListening = false;

  const startStreams = async (): Promise<void> => {
    const streamCommands = async (): Promise<void> => {
      for await (const command of session.commands()) send({ command });
    };
    const streamHeads = async (): Promise<void> => {
      for await (const head of session.heads()) send({ head });
    };
    await Promise.all([streamCommands(), streamHeads()]);
  };

  const handleRequest = async (id: number, name: string, input: unknown): Promise<void> => {
    try {
      if (name === 'listen' && isListening) throw new Failure('BAD_USER_INPUT', 'this agent listens already');
      const answer = await session.handleRequest(name, input);
      send({ id, answer });
      if (name !== 'listen') return;
      isListening = true;
      startStreams().catch((error: unknown) => transport.close(4500, maskError(error).message));
    } catch (error) {
      const isSecretRevoked = error instanceof Failure ? error.details.isSecretRevoked : undefined;
      send({ id, failure: { ...maskError(error), isSecretRevoked } });
    }
  };

  transport.onMessage(async (frame) => {
    const chunk = parseBinaryFrame(frame);
    if (chunk !== null) return session.receive(chunk, chunk.data.length);
    const text = String(frame);
    const { data } = agentMessageSchema.safeParse(parseJson(text));
    if (data === undefined) return transport.close(4400, 'not a message');
    if ('channel' in data) return session.receive(data, text.length);
    if ('ask' in data) {
      if (isGreeted) await handleRequest(data.id, data.ask, data.input);
      else transport.close(4401, 'greet first');
      return;
    }
    const welcome = isGreeted ? null : session.greet(data.hello);
    if (!welcome) return transport.close(4403, 'Forbidden');
    isGreeted = true;
    send({ welcome });
  });
};
