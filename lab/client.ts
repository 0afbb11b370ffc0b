// A minimal API client that works like any script: it uses fetch and imports nothing from the server.
export type GraphQLResponse = {
  data: Record<string, unknown> | null;
  errors?: { message: string; extensions?: Record<string, unknown> }[];
};

/** This is longer than any mutation waits (`waitSeconds` is at most 120). */
const defaultTimeoutMs = 180_000;

/** An API key, or the cookie of a session. */
type Credential = string | { cookie: string };

const toAuthHeaders = (url: string, credential: Credential): Record<string, string> =>
  typeof credential === 'string'
    ? { authorization: `Bearer ${credential}` }
    : { cookie: credential.cookie, origin: new URL(url).origin };

/**
 * POSTs a document and returns the HTTP status and body unchanged.
 * The timeout uses a race instead of an AbortSignal, because Node's fetch loses a response whose connection
 * breaks at the wrong moment. On Node 20.20, no request is then pending in its dispatcher, and the body's
 * promise never settles.
 * @throws Error if there is no response in time.
 */
export const postGraphQL = async (
  url: string,
  credential: Credential | null,
  query: string,
  variables: Record<string, unknown> = {},
  timeoutMs: number = defaultTimeoutMs,
): Promise<{ status: number; body: GraphQLResponse }> => {
  const send = async (): Promise<{ status: number; body: GraphQLResponse }> => {
    const response = await fetch(url, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        accept: 'application/json',
        // A keep-alive connection may be closed just as it is reused, which would lose the request.
        connection: 'close',
        ...(credential === null ? {} : toAuthHeaders(url, credential)),
      },
      body: JSON.stringify({ query, variables }),
    });
    return { status: response.status, body: (await response.json()) as GraphQLResponse };
  };
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`no answer of ${url} within ${timeoutMs} ms`)), timeoutMs);
  });
  return Promise.race([send(), timeout]).finally(() => clearTimeout(timer));
};

export type GraphQLRequester = <T = Record<string, any>>(
  query: string,
  variables?: Record<string, unknown>,
) => Promise<T>;

/** Creates a function that sends a document and returns its data, or throws if the response has errors. */
export const createRequester =
  (url: () => string, credential: Credential): GraphQLRequester =>
  async <T>(query: string, variables: Record<string, unknown> = {}): Promise<T> => {
    const { body } = await postGraphQL(url(), credential, query, variables);
    if (body.errors || !body.data)
      throw new Error(
        `${body.errors?.map(({ message, extensions }) => `${extensions?.code}: ${message}`).join('; ')} in ${query.slice(0, 200)}`,
      );
    return body.data as T;
  };
