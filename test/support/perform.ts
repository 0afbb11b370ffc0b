// Runs a mutation by name, as an API client does, and returns the operation with the rest of its payload, or
// the error.
import { postGraphQL } from '../../lab/client.ts';
import { operationFields } from './system.ts';

/** An operation with the `operationFields`. `payload` holds the mutation's other fields, such as a secret. */
export type PerformResult = Record<string, any> & { payload: Record<string, any> };

export type Perform = {
  /** @throws Error if the response contains no operation. */
  (mutation: string, input: Record<string, unknown>): Promise<PerformResult>;
  /**
   * Returns the error of a call that must not create an operation.
   * @throws Error if the call succeeds.
   */
  error(mutation: string, input: Record<string, unknown>): Promise<{ code: string; message: string }>;
};

/** The fields of a readiness report that tests use. */
export const readinessFields =
  'ready hosts { id name address dataPathAddress engineVersion apiVersion clockAheadMs mtu findings { code } } links { from { name } to { name } port protocol result needed detail } findings { severity code message hostId remedy }';

const savedRepositoryFields = 'webhookSecret repository { id name url deployKey webhookUrl head { id } }';

/** The extra fields of mutations that return more than an operation. */
const payloadFields: Record<string, string> = {
  revealJoinToken: 'token command',
  revealUnlockKey: 'unlockKey',
  preflight: `readiness { ${readinessFields} }`,
  createApiKey: 'key apiKey { id name role clusters expiresAt permissions { name } }',
  createSignInLink: 'ticket link expiresAt',
  inviteAccount: 'link expiresAt',
  createNotificationChannel: 'secret channel { id name type host minSeverity clusters stacks to username }',
  createSilence: 'silence { id kind subjectName until reason createdBy }',
  createWebhook: 'secret webhook { id name url host alarms clusters disabledAt }',
  rotateWebhookSecret: 'secret webhook { id secretsUntil }',
  testWebhook: 'delivery { id type state body attempts { status error durationMs } }',
  addRepository: savedRepositoryFields,
  updateRepository: savedRepositoryFields,
  undoOperation: 'restored notRestored',
  pruneHosts: 'hosts { host containers volumes unusedVolumes buildCacheBytes images { name bytes } }',
  createEnrolment: 'secret command enrolment { id hostName expiresAt }',
};

export const buildMutationDocument = (mutation: string): string => {
  const extraFields = payloadFields[mutation];
  const fields =
    extraFields === undefined ? operationFields : `operation { ${operationFields} } ${extraFields}`;
  const input = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
  return `mutation($input: ${input}!) { ${mutation}(input: $input) { ${fields} } }`;
};

/**
 * The lab has no registry and its images are preloaded, so without this each new service would produce a
 * warning.
 */
const withoutRegistry: Record<string, object> = {
  createService: { resolveImage: false },
  updateService: { resolveImage: false },
};

/**
 * @param url the GraphQL endpoint.
 * @param key the caller's API key.
 */
export const createPerform = (url: string, key: string): Perform => {
  const send = async (mutation: string, input: Record<string, unknown>) =>
    (
      await postGraphQL(url, key, buildMutationDocument(mutation), {
        input: { ...withoutRegistry[mutation], ...input },
      })
    ).body;
  const perform = async (mutation: string, input: Record<string, unknown>): Promise<PerformResult> => {
    const { data, errors } = await send(mutation, input);
    if (errors || !data)
      throw new Error(
        `${mutation}: ${errors?.map(({ message, extensions }) => `${extensions?.code}: ${message}`).join('; ')}`,
      );
    const result = data[mutation] as Record<string, any>;
    const { operation, ...payload } = mutation in payloadFields ? result : { operation: result };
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
