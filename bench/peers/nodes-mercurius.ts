// Runs mercurius with JIT, set up as in its documentation, with Skep's schema and data. It has no
// authentication and no limits.
import fastify from 'fastify';
import mercurius from 'mercurius';
import { createContextFactory, type QueriedNode, schema } from './projection.ts';
import { readInput } from './startup.ts';

const { nodes } = await readInput<{ nodes: QueriedNode[] }>();
const app = fastify();
app.register(mercurius, {
  schema,
  jit: 1,
  context: createContextFactory(nodes) as () => Record<string, unknown>,
});
await app.listen({ port: 0, host: '127.0.0.1' });
const address = app.server.address();
process.stdout.write(`${JSON.stringify({ port: typeof address === 'object' ? address?.port : 0 })}\n`);
