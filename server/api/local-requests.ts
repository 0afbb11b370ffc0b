// Lets `skep-server` commands on the same machine call the running server, over a socket in its data folder.
// Anyone who can open that folder already has the database and the server's key.
import { chmodSync, existsSync, rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import * as z from 'zod';
import { createEndpoint } from '../platform/endpoint.ts';
import type { Log } from '../platform/log.ts';
import { readJsonBody } from '../platform/read-json.ts';

const getSocketPath = (folder: string): string => join(folder, 'control.sock');
const maxBodyBytes = 4_096;
const errorResponseSchema = z.object({
  errors: z.array(z.object({ message: z.string(), extensions: z.object({ hint: z.string().nullable() }) })),
});

/** The handlers by command name. */
export type LocalRequestHandlers = Readonly<Record<string, (body: unknown) => Promise<object>>>;

/**
 * If the socket cannot be created (because the path is too long), the server runs without these commands.
 * @returns a function that closes the socket.
 */
export const listenLocally = async (
  folder: string,
  handlers: LocalRequestHandlers,
  log: Log,
): Promise<() => void> => {
  const path = getSocketPath(folder);
  const server = createServer(
    createEndpoint(
      { description: 'a command of this machine', methods: ['POST'], log },
      async (incoming, response) => {
        const handler = handlers[(incoming.url ?? '').slice(1)];
        const body = await readJsonBody(incoming, maxBodyBytes);
        const result = await handler?.(body);
        response.writeHead(handler ? 200 : 404).end(JSON.stringify(result));
      },
    ),
  );
  rmSync(path, { force: true });
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(path, resolve)).then(
    () => chmodSync(path, 0o600),
    (error: unknown) =>
      log.warn({ err: error, path }, 'commands such as skep-server sign-in-link do not work'),
  );
  return () => {
    server.close();
    server.closeAllConnections();
  };
};

/**
 * Sends a request to the server that uses the data folder.
 * @throws Error with a message for the user
 */
export const sendLocalRequest = async (
  folder: string,
  name: string,
  body: object,
  signal?: AbortSignal,
): Promise<unknown> => {
  const path = getSocketPath(folder);
  const noResponse = `the server of ${folder} does not answer`;
  if (!existsSync(path))
    throw new Error(`${noResponse}: start it, or name its data folder with --data, as root or as its user`);
  const { status, text } = await new Promise<{ status: number; text: string }>((resolve, reject) => {
    const headers = { 'content-type': 'application/json' };
    request({ socketPath: path, path: `/${name}`, method: 'POST', headers, signal }, (response) => {
      const chunks: Buffer[] = [];
      response
        .on('data', (chunk: Buffer) => chunks.push(chunk))
        .once('error', reject)
        .once('end', () =>
          resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() }),
        );
    })
      .once('error', ({ code }: NodeJS.ErrnoException) =>
        reject(
          new Error(
            code === 'EACCES'
              ? `${path} belongs to another user: run this as root or as the server's user`
              : `${noResponse} (${code}): start it first`,
          ),
        ),
      )
      .end(JSON.stringify(body));
  });
  const responseBody: unknown = JSON.parse(text || 'null');
  if (status === 200) return responseBody;
  const firstError = errorResponseSchema.safeParse(responseBody).data?.errors[0];
  throw new Error(
    firstError
      ? [firstError.message, firstError.extensions.hint].filter(Boolean).join('; ')
      : `${noResponse} (${status})`,
  );
};
