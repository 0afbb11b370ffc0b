// Communicates with agents up to 0.1.0 (fb85647), which use GraphQL over their WebSocket.
import { buildSchema, GraphQLError } from 'graphql';
import { makeServer } from 'graphql-ws';
import type { CommandBody } from '../../../../protocol/commands.ts';
import type { AgentSession } from '../agent-session.ts';
import type { AgentTransport, MaskError } from '../messages.ts';
import { legacyAgentSchema } from './contract.ts';

/** The WebSocket’s subprotocol. */
export const olderProtocol = 'graphql-transport-ws';

type SessionContext = { conversation: AgentSession };

/** GraphQL has no void type, so these mutations return `true`. */
const createVoidResolver =
  (name: string) =>
  async (args: { input?: unknown }, { conversation }: SessionContext): Promise<true> => {
    await conversation.handleRequest(name, args.input ?? args);
    return true;
  };

/**
 * @param translate converts a command to the old format. If it throws, the command is reported as refused.
 */
export const createOlderAgentServer = (
  maskError: MaskError,
  translate: (body: CommandBody) => object,
): ((transport: AgentTransport, conversation: AgentSession) => () => void) => {
  const maskErrors = (errors: readonly GraphQLError[]): GraphQLError[] =>
    errors.map((error) => {
      if (!error.originalError) return error;
      const { code, message } = maskError(error.originalError);
      return new GraphQLError(message, { path: error.path, extensions: { code } });
    });
  const server = makeServer<Record<string, unknown>, SessionContext>({
    schema: buildSchema(legacyAgentSchema),
    connectionInitWaitTimeout: 10_000,
    onConnect: ({ connectionParams, extra }) => extra.conversation.greet(connectionParams) ?? false,
    context: ({ extra }) => extra,
    roots: {
      mutation: {
        enrol: ({ input }: { input: unknown }, { conversation }: SessionContext) =>
          conversation.handleRequest('enrol', input),
        attach: (args: unknown, { conversation }: SessionContext) =>
          conversation.handleRequest('attach', args),
        // This confirms that a command is in the agent's journal, which its result implies too.
        acknowledge: () => true,
        complete: createVoidResolver('complete'),
        notice: createVoidResolver('notice'),
        recall: createVoidResolver('recall'),
        report: createVoidResolver('report'),
        witness: createVoidResolver('witness'),
      },
      subscription: {
        async *commands(_: unknown, { conversation }: SessionContext) {
          for await (const { body, ...envelope } of conversation.commands())
            try {
              yield { commands: { ...envelope, body: { ...translate(body), __typename: body.kind } } };
            } catch (error) {
              const refusal = { command: envelope.id, outcome: 'REFUSED', failure: maskError(error) };
              await conversation.handleRequest('complete', refusal);
            }
        },
        async *heads(_: unknown, { conversation }: SessionContext) {
          for await (const heads of conversation.heads()) yield { heads };
        },
      },
    },
    onNext: (_context, _id, _payload, _args, result) =>
      result.errors ? { ...result, errors: maskErrors(result.errors) } : undefined,
    onError: (_context, _id, _payload, errors) => maskErrors(errors),
  });
  return (transport, conversation) => {
    const onClose = server.opened(
      {
        ...transport,
        protocol: olderProtocol,
        onMessage: (handleMessage) => transport.onMessage((frame) => handleMessage(String(frame))),
      },
      { conversation },
    );
    return () => void onClose(1000, '');
  };
};
