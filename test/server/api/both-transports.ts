// Sends a document over HTTP or over a WebSocket, so that tests can assert the same behaviour for both. `way`
// is the name of a transport, which test titles include as `$way`.
import type { ServerProcess } from '../../../lab/processes.ts';
import { until } from '../../support/until.ts';
import { openSocket, send } from './raw.ts';

type TransportResult = {
  codes: (string | undefined)[];
  messages: string[];
  data: Record<string, any> | null | undefined;
  text: string;
};

type ResponseBody = { data?: any; errors?: { message: string; extensions?: { code?: string } }[] };
const toResult = ({ data, errors = [] }: ResponseBody, text: string): TransportResult => ({
  codes: errors.map(({ extensions }) => extensions?.code),
  messages: errors.map(({ message }) => message),
  data,
  text,
});

export type GraphQLTransport = {
  way: string;
  request(
    server: ServerProcess,
    query: string,
    variables?: Record<string, unknown>,
    key?: string,
  ): Promise<TransportResult>;
};

export const graphqlTransports: readonly GraphQLTransport[] = [
  {
    way: 'HTTP',
    request: async (server, query, variables = {}, key = server.adminKey) => {
      const { text, status } = await send(server, { body: JSON.stringify({ query, variables }), key });
      if (status >= 500) throw new Error(`status ${status}: ${text}`);
      return toResult(JSON.parse(text) as ResponseBody, text);
    },
  },
  {
    way: 'a WebSocket',
    request: async (server, query, variables = {}, key = server.adminKey) => {
      const socket = openSocket(server);
      let code: number | null = null;
      void socket.closed.then((closed) => {
        code = closed.code;
      });
      socket.init(key);
      await until(() => socket.messages.length > 0 || code !== null, 'the socket is acknowledged or closed');
      if (code !== null) throw new Error(`closed with ${code}`);
      socket.subscribe('1', query, variables);
      const message = await until(() => {
        if (code !== null) throw new Error(`closed with ${code}`);
        return socket.messages.find(({ type }) => type === 'next' || type === 'error');
      }, 'an answer');
      socket.close();
      const body = message.type === 'error' ? { errors: message.payload } : message.payload;
      return toResult(body as ResponseBody, JSON.stringify(message));
    },
  },
];
