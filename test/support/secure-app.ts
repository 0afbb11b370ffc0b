// An in-process server that uses TLS, and a client that trusts a specific certificate.
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import type { GraphQLResponse } from '../../lab/client.ts';
import type { App } from '../../server/app.ts';
import { startInProcessServer } from './in-process.ts';

/** POSTs a document over TLS. Rejects if the certificate cannot be verified. */
export const securePost = (
  url: string,
  ca: string,
  key: string,
  query: string,
  variables: Record<string, unknown> = {},
): Promise<GraphQLResponse> =>
  new Promise((resolve, reject) => {
    const outgoing = request(
      url,
      {
        method: 'POST',
        ca,
        headers: { 'content-type': 'application/json', authorization: `Bearer ${key}` },
      },
      (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (chunk: string) => {
          text += chunk;
        });
        response.on('end', () => resolve(JSON.parse(text) as GraphQLResponse));
      },
    );
    outgoing.on('error', reject).end(JSON.stringify({ query, variables }));
  });

export type SecureApp = {
  app: App;
  adminKey: string;
  /** Reads the current certificate, which clients must trust. */
  certificate(): string;
  graphql(query: string): Promise<Record<string, any>>;
  /** Creates an enrolment and returns its secret. */
  createEnrolment(): Promise<string>;
};

/**
 * @param env settings in addition to the data directory and a free port; by default TLS with a self-signed
 * certificate.
 * @param existingAdminKey the first admin's key, if the directory has been used before.
 */
export const startSecureApp = async (
  dir: string,
  env: Record<string, string> = { SKEP_TLS: 'self-signed' },
  existingAdminKey = '',
): Promise<SecureApp> => {
  const server = await startInProcessServer({
    dir,
    web: null,
    env: { SKEP_PORT: '0', SKEP_LOG_LEVEL: 'silent', ...env },
  });
  const app = server.app();
  const adminKey = server.adminKey || existingAdminKey;
  const certificate = (): string =>
    readFileSync(env.SKEP_TLS_CERT ?? join(dir, 'data/tls-certificate.pem'), 'utf8');
  const graphql = async (query: string): Promise<Record<string, any>> => {
    const { data, errors } = await securePost(app.url, certificate(), adminKey, query);
    if (errors || !data) throw new Error(JSON.stringify(errors));
    return data;
  };
  return {
    app,
    adminKey,
    certificate,
    graphql,
    createEnrolment: async () => {
      const { createEnrolment } = await graphql('mutation { createEnrolment(input: {}) { secret } }');
      return createEnrolment.secret as string;
    },
  };
};
