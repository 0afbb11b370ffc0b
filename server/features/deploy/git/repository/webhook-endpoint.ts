// POST /hooks/git/ID: a git server reports a push. That only means "fetch now", so the body is never parsed, and a
// replayed request does no harm.
import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { createFailedAttemptLimiter } from '../../../../access/rate-limits.ts';
import { createEndpoint, type Endpoint } from '../../../../platform/endpoint.ts';
import { Failure } from '../../../../platform/failure.ts';
import type { Log } from '../../../../platform/log.ts';
import type { RepositoryService } from './repositories.ts';

export const gitWebhookPath = '/hooks/git/';

/** GitHub sends at most 25 MB. */
const maxBodyBytes = 25 * 1_048_576;

const hash = (text: unknown): Buffer => createHash('sha256').update(String(text)).digest();
const isEqual = (header: unknown, expected: string): boolean => timingSafeEqual(hash(header), hash(expected));

const signingTokenPrefix = 'whsec_';

/**
 * Returns the plain signature, and that of Standard Webhooks, which GitLab uses with a signing token.
 * The body is not retained, so unauthenticated callers cannot fill the memory.
 */
const signBody = async (
  request: IncomingMessage,
  secret: string,
): Promise<{ signature: string; standardSignature: string }> => {
  const { 'webhook-id': id, 'webhook-timestamp': timestamp } = request.headers;
  const standardKey = secret.startsWith(signingTokenPrefix)
    ? Buffer.from(secret.slice(signingTokenPrefix.length), 'base64')
    : secret;
  const plain = createHmac('sha256', secret);
  const standard = createHmac('sha256', standardKey).update(`${id}.${timestamp}.`);
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    bytes += chunk.length;
    if (bytes > maxBodyBytes) throw new Failure('BAD_USER_INPUT', 'the body is larger than 25 MiB');
    plain.update(chunk);
    standard.update(chunk);
  }
  return { signature: plain.digest('hex'), standardSignature: `v1,${standard.digest('base64')}` };
};

export const createGitWebhookEndpoint = ({
  repositories,
  getSourceAddress,
  log,
}: {
  repositories: Pick<RepositoryService, 'getStored' | 'fetchInBackground'>;
  getSourceAddress: (request: IncomingMessage) => string | null;
  log: Log;
}): Endpoint => {
  const attempts = createFailedAttemptLimiter({ message: 'too many wrong secrets from this address' });
  return createEndpoint(
    { description: 'a git webhook', methods: ['POST'], log },
    async (request, response) => {
      const { url = '', headers } = request;
      const id = url.slice(gitWebhookPath.length).split('?', 1)[0] ?? '';
      // An unknown id is treated like a wrong secret, so that it reveals nothing.
      const secret = repositories.getStored(id)?.secrets?.webhookSecret ?? randomBytes(32).toString('hex');
      const { signature, standardSignature } = await signBody(request, secret);
      const standardSignatures = headers['webhook-signature']?.toString().split(' ') ?? [];
      const isAuthentic =
        isEqual(headers['x-hub-signature-256'], `sha256=${signature}`) ||
        // Bitbucket signs with SHA-256 in the header that GitHub uses for SHA-1.
        isEqual(headers['x-hub-signature'], `sha256=${signature}`) ||
        isEqual(headers['x-gitea-signature'] ?? headers['x-forgejo-signature'], signature) ||
        isEqual(headers['x-gitlab-token'], secret) ||
        standardSignatures.some((candidate) => isEqual(candidate, standardSignature));
      if (!isAuthentic) {
        await attempts.recordFailure(getSourceAddress(request));
        throw new Failure(
          'UNAUTHENTICATED',
          'the webhook has a wrong secret or URL',
          standardSignatures.length > 0
            ? 'save the signing token: skep repo update NAME --webhook-secret-file FILE'
            : 'create a new secret: skep repo update NAME --rotate-webhook-secret',
        );
      }
      repositories.fetchInBackground(id);
      response.writeHead(202).end();
    },
  );
};
