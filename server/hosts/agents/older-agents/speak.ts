// Speaks with agents up to 0.1.0 (fb85647), which use GraphQL over their WebSocket.
import { buildSchema, GraphQLError } from 'graphql';
import { makeServer } from 'graphql-ws';
import type { CommandBody } from '../../../../protocol/commands.ts';
import type { AgentSession } from '../conversation.ts';
import type { Line, Mask } from '../messages.ts';
import { contract } from './contract.ts';

/** The WebSocket’s subprotocol. */
export const olderProtocol = 'graphql-transport-ws';

type Told = { conversation: AgentSession };

/** GraphQL has no empty answer: theirs is `true`. */
const done =
  (name: string) =>
  async (args: { input?: unknown }, { conversation }: Told): Promise<true> => {
    await conversation.handleRequest(name, args.input ?? args);
    return true;
  };

/** @param translate a command into their words; throws what is told as the command's refusal. */
export const createSpeakToOlder = (
  mask: Mask,
  translate: (body: CommandBody) => object,
): ((line: Line, conversation: AgentSession) => () => void) => {
  const masked = (errors: readonly GraphQLError[]): GraphQLError[] =>
    errors.map((error) => {
      if (!error.originalError) return error;
      const { code, message } = mask(error.originalError);
      return new GraphQLError(message, { path: error.path, extensions: { code } });
    });
  const server = makeServer<Record<string, unknown>, Told>({
    schema: buildSchema(contract),
    connectionInitWaitTimeout: 10_000,
    onConnect: ({ connectionParams, extra }) => extra.conversation.greet(connectionParams) ?? false,
    context: ({ extra }) => extra,
    roots: {
      mutation: {
        enrol: ({ input }: { input: unknown }, { conversation }: Told) =>
          conversation.handleRequest('enrol', input),
        attach: (args: unknown, { conversation }: Told) => conversation.handleRequest('attach', args),
        // That a command is in its journal: the result says it too.
        acknowledge: () => true,
        complete: done('complete'),
        notice: done('notice'),
        recall: done('recall'),
        report: done('report'),
        witness: done('witness'),
      },
      subscription: {
        async *commands(_: unknown, { conversation }: Told) {
          for await (const { body, ...envelope } of conversation.commands())
            try {
              yield { commands: { ...envelope, body: { ...translate(body), __typename: body.kind } } };
            } catch (error) {
              const refusal = { command: envelope.id, outcome: 'REFUSED', failure: mask(error) };
              await conversation.handleRequest('complete', refusal);
            }
        },
        async *heads(_: unknown, { conversation }: Told) {
          for await (const heads of conversation.heads()) yield { heads };
        },
      },
    },
    onNext: (_context, _id, _payload, _args, result) =>
      result.errors ? { ...result, errors: masked(result.errors) } : undefined,
    onError: (_context, _id, _payload, errors) => masked(errors),
  });
  return (line, conversation) => {
    const closed = server.opened({ protocol: olderProtocol, ...line }, { conversation });
    return () => void closed(1000, '');
  };
};
