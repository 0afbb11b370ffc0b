// The GraphQL type for rejected agents.
import { builder } from '../../graphql/builder.ts';
import type { RejectedAgent } from '../agents/rejected-agents.ts';

export const RejectedAgentRef = builder.objectRef<RejectedAgent>('RejectedAgent').implement({
  description:
    'An agent that was rejected although its secret or key is valid, for example because its machine was cloned.',
  fields: (t) => ({
    hostname: t.exposeString('hostname'),
    sourceAddress: t.exposeString('sourceAddress', { nullable: true }),
    engineId: t.exposeID('engineId', { nullable: true }),
    message: t.exposeString('message', { description: 'Why it was rejected.' }),
    remedy: t.exposeString('remedy', { description: 'What to do on that machine.' }),
    at: t.expose('at', { type: 'DateTime', description: 'When it last tried.' }),
  }),
});
