// POST /session/invitation describes an invitation, or with a password uses it. This is outside GraphQL because the
// caller is not signed in.
import type { IncomingMessage } from 'node:http';
import * as z from 'zod';
import { anonymousActor, type Denials } from '../audit/denials.ts';
import { createEndpoint, type Endpoint } from '../platform/endpoint.ts';
import { Failure } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';
import { readJsonBody } from '../platform/read-json.ts';
import type { Invitations } from './invitations.ts';
import { newPasswordSchema } from './managed-accounts.ts';
import { createFailedAttemptLimiter } from './rate-limits.ts';

const maxBodyBytes = 4_096;
const bodySchema = z.strictObject({
  invitation: z.string().trim().max(200),
  password: newPasswordSchema.optional(),
});

const parseBody = (body: unknown): z.output<typeof bodySchema> => {
  const { data, error } = bodySchema.safeParse(body);
  if (data) return data;
  const passwordIssue = error.issues.find(({ path }) => path[0] === 'password');
  throw passwordIssue
    ? new Failure('BAD_USER_INPUT', `the password ${passwordIssue.message}`, 'choose another password')
    : new Failure(
        'BAD_USER_INPUT',
        'the body must have an invitation',
        'send {"invitation": "skep_invitation_…", "password": "…"}',
      );
};

/** @param wrongPerMinute the limit of invalid invitations for each address. A valid one is never refused. */
export const createInvitationEndpoint = ({
  invitations,
  denials,
  assertSameOrigin,
  getSourceAddress,
  wrongPerMinute,
  log,
}: {
  invitations: Invitations;
  denials: Denials;
  assertSameOrigin: (request: IncomingMessage, message: string) => void;
  getSourceAddress: (request: IncomingMessage) => string | null;
  wrongPerMinute: number;
  log: Log;
}): Endpoint => {
  const limiter = createFailedAttemptLimiter({
    max: wrongPerMinute,
    message: 'too many invalid links from this address',
  });
  return createEndpoint(
    { description: 'an invitation', methods: ['POST'], log },
    async (request, response) => {
      assertSameOrigin(request, 'an invitation works only on the console’s own page');
      const { invitation, password } = parseBody(await readJsonBody(request, maxBodyBytes));
      const sourceAddress = getSourceAddress(request);
      try {
        const { account, issuer, expiresAt } = invitations.requireValid(invitation);
        if (password !== undefined) await invitations.accept(invitation, password, sourceAddress);
        response
          .writeHead(200, { 'content-type': 'application/json' })
          .end(JSON.stringify({ name: account.name, issuedBy: issuer.name, expiresAt }));
      } catch (error) {
        if (error instanceof Failure && error.code === 'INVITATION_INVALID') {
          denials.note({ action: 'acceptInvitation', actor: anonymousActor, failure: error, sourceAddress });
          await limiter.recordFailure(sourceAddress);
        }
        throw error;
      }
    },
  );
};
