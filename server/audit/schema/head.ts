// The GraphQL type for a signed head of the audit log.

import type { SignedHead } from '../../../protocol/messages.ts';
import { builder } from '../../graphql/builder.ts';

export const SignedHeadRef = builder.objectRef<SignedHead>('SignedAuditHead').implement({
  description:
    'The server’s signature of its audit log up to one record. The hash covers all records before. Save heads outside the server: they prove it if the log is changed later.',
  fields: (t) => ({
    server: t.exposeID('server', { description: 'Id of the installation.' }),
    generation: t.exposeID('generation', {
      description: 'Changes when you restore a backup. The log then continues as a branch of the old one.',
    }),
    seq: t.exposeInt('seq'),
    hash: t.exposeString('hash'),
    at: t.field({ type: 'DateTime', resolve: ({ at }) => new Date(at) }),
    signature: t.exposeString('signature', {
      description:
        'Ed25519 signature, base64url, over the text "skep-audit-head-v1" and server, generation, seq, hash and at, each after a line feed.',
    }),
  }),
});
