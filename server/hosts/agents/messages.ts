// Speaks with an agent in the messages of protocol/messages.ts.

import { agentMessageSchema } from '../../../protocol/messages.ts';
import { parseJson } from '../../../shared/json.ts';
import { Failure } from '../../platform/failure.ts';
import type { AgentSession } from './conversation.ts';

/** Of one agent: what it says comes one after the other, each in its turn. */
export type Line = {
  send(message: string): void;
  close(code: number, reason: string): void;
  onMessage(hear: (text: string) => Promise<void>): void;
};

/** An agent is told what a caller is told: a code and a sentence, never a defect's insides. */
export type Mask = (error: unknown) => { code: string; message: string };

export const speak = (line: Line, conversation: AgentSession, mask: Mask): void => {
  const send = (message: object): void => line.send(JSON.stringify(message));
  let isGreeted = false;
  let isListening = false;

  const tell = async (): Promise<void> => {
    const commands = async (): Promise<void> => {
      for await (const command of conversation.commands()) send({ command });
    };
    const heads = async (): Promise<void> => {
      for await (const head of conversation.heads()) send({ head });
    };
    await Promise.all([commands(), heads()]);
  };

  const answer = async (id: number, name: string, input: unknown): Promise<void> => {
    try {
      if (name === 'listen' && isListening) throw new Failure('BAD_USER_INPUT', 'this agent listens already');
      const answer = await conversation.handleRequest(name, input);
      send({ id, answer });
      if (name !== 'listen') return;
      isListening = true;
      tell().catch((error: unknown) => line.close(4500, mask(error).message));
    } catch (error) {
      send({ id, failure: mask(error) });
    }
  };

  line.onMessage(async (text) => {
    const { data } = agentMessageSchema.safeParse(parseJson(text));
    if (data === undefined) return line.close(4400, 'not a message');
    if ('channel' in data) return conversation.receive(data, text.length);
    if ('ask' in data) {
      if (isGreeted) await answer(data.id, data.ask, data.input);
      else line.close(4401, 'greet first');
      return;
    }
    const welcome = isGreeted ? null : conversation.greet(data.hello);
    if (!welcome) return line.close(4403, 'Forbidden');
    isGreeted = true;
    send({ welcome });
  });
};
