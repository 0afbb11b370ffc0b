// Asking for a change by the mutation's name, as a caller does: the operation, what came beside it, or the error.
import { postGraphQL } from '../../lab/client.ts';
import { operationFields } from './system.ts';

/** An operation as `operationFields` tells it; `payload` holds what a mutation answers beside it (a secret). */
export type Performed = Record<string, any> & { payload: Record<string, any> };

export type Perform = {
  /** @throws Error when the answer is no operation. */
  (mutation: string, input: Record<string, unknown>): Promise<Performed>;
  /** The error of a call that must not become an operation. @throws Error when it does. */
  error(mutation: string, input: Record<string, unknown>): Promise<{ code: string; message: string }>;
};

/** What tests want of a readiness. */
export const readinessFields =
  'ready hosts { id name address dataPathAddress engineVersion apiVersion clockAheadMs mtu findings { code } } links { from { name } to { name } port protocol result needed detail } findings { severity code message hostId remedy }';

/** Mutations that answer with more than an operation. */
const beside: Record<string, string> = {
  revealJoinToken: 'token command',
  revealUnlockKey: 'unlockKey',
  preflight: `readiness { ${readinessFields} }`,
  createApiKey: 'key apiKey { id name role clusters expiresAt permissions { name } }',
  createSignInLink: 'ticket link expiresAt',
  createWebhook: 'secret webhook { id name url host alarms clusters disabledAt }',
  rotateWebhookSecret: 'secret webhook { id secretsUntil }',
  testWebhook: 'delivery { id type state body attempts { status error durationMs } }',
  undoOperation: 'restored notRestored',
  pruneHosts: 'hosts { host containers volumes unusedVolumes buildCacheBytes images { name bytes } }',
  createEnrolment: 'secret command enrolment { id hostName expiresAt }',
};

export const documentOf = (mutation: string): string => {
  const more = beside[mutation];
  const fields = more === undefined ? operationFields : `operation { ${operationFields} } ${more}`;
  const input = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
  return `mutation($input: ${input}!) { ${mutation}(input: $input) { ${fields} } }`;
};

/** The lab has no registry, and its images are on the engines: without this each new service would warn. */
const withoutRegistry: Record<string, object> = {
  createService: { resolveImage: false },
  updateService: { resolveImage: false },
};

/** @param url of GraphQL. @param key who asks. */
export const createPerform = (url: string, key: string): Perform => {
  const send = async (mutation: string, input: Record<string, unknown>) =>
    (
      await postGraphQL(url, key, documentOf(mutation), {
        input: { ...withoutRegistry[mutation], ...input },
      })
    ).body;
  const perform = async (mutation: string, input: Record<string, unknown>): Promise<Performed> => {
    const { data, errors } = await send(mutation, input);
    if (errors || !data)
      throw new Error(
        `${mutation}: ${errors?.map(({ message, extensions }) => `${extensions?.code}: ${message}`).join('; ')}`,
      );
    const answer = data[mutation] as Record<string, any>;
    const { operation, ...payload } = mutation in beside ? answer : { operation: answer };
    return { ...operation, payload };
  };
  return Object.assign(perform, {
    error: async (mutation: string, input: Record<string, unknown>) => {
      const { errors, data } = await send(mutation, input);
      const [first] = errors ?? [];
      if (!first) throw new Error(`${mutation} was answered: ${JSON.stringify(data)}`);
      const { code, stackErrors } = first.extensions ?? {};
      return { code: String(code), message: first.message, ...(stackErrors ? { stackErrors } : {}) };
    },
  });
};
