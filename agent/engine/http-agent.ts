// The HTTP connection pool for requests to the engine.
import { Agent, type AgentOptions } from 'node:http';
import { inspect } from 'node:util';

/**
 * docker-modem passes the options of every request to `util.inspect`, even with debug output off. Without a custom
 * representation, that walks through the pool and all its open sockets, which takes longer than the request.
 */
export const createHttpAgent = (options: AgentOptions): Agent =>
  Object.assign(new Agent(options), { [inspect.custom]: () => '[http.Agent]' });
