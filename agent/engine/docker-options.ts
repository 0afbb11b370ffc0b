// Helpers for passing bodies to dockerode, and for the few requests that its methods cannot make.
import type Docker from 'dockerode';

/**
 * Method options with a separate body and query. Given flat options, dockerode also copies the body into the URL,
 * which engines and proxies log, and removes the keys `authconfig` and `abortSignal` from it.
 *
 * The return type is the method's own option type, because dockerode's typings omit `_body` and `_query`.
 */
export function withBody<Options = object>(body: object, query: object = {}): Options {
  return { _body: body, _query: query } as Options;
}

/** Options for a POST that has only a query. dockerode does not send an empty object as a body. */
export function withoutBody(query: object): object {
  return withBody({}, query);
}

/** The option that dockerode turns into the X-Registry-Auth header. */
export function withRegistryAuth(registryAuth: string | null | undefined): {
  authconfig?: { base64: string };
} {
  return registryAuth == null ? {} : { authconfig: { base64: registryAuth } };
}

interface DialRequest {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly query?: object;
  readonly body?: object;
  readonly registryAuth?: string | null | undefined;
  readonly isStream?: boolean;
}

/** Sends a request through dockerode's modem. Use it only where no method can do the job, and say why. */
export function dial(docker: Docker, request: DialRequest): Promise<unknown> {
  const { method, path, query, body = {}, registryAuth, isStream } = request;
  return new Promise((resolve, reject) => {
    docker.modem.dial(
      {
        method,
        path: query === undefined ? path : `${path}?`,
        options: withBody<Record<string, unknown>>(body, query),
        ...withRegistryAuth(registryAuth),
        isStream,
        statusCodes: { 200: true, 201: true },
      },
      (error, result) => (error ? reject(error) : resolve(result)),
    );
  });
}

/**
 * dockerode puts ids into the path unescaped. The round trip through a Buffer replaces lone surrogates, which JSON
 * allows and `encodeURIComponent` rejects.
 */
export const encode = (id: string): string => encodeURIComponent(Buffer.from(id).toString());
