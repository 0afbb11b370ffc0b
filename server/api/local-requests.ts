// Lets `skep-server` commands on the same machine talk to the running server, over a socket in its data folder. Whoever can
// open the folder also has the database and the server's key.
import { chmodSync, existsSync, rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import * as z from 'zod';
import { createEndpoint } from '../platform/endpoint.ts';
import type { Log } from '../platform/log.ts';
import { readJsonBody } from '../platform/read-json.ts';

const socketOf = (folder: string): string => join(folder, 'control.sock');
const maxBodyBytes = 4_096;
const refusalShape = z.object({
  errors: z.array(z.object({ message: z.string(), extensions: z.object({ hint: z.string().nullable() }) })),
});

/** By command name. */
export type LocalRequests = Readonly<Record<string, (body: unknown) => Promise<object>>>;

/** @returns closes it. If the socket cannot be created (path too long), the server runs without these commands. */
export const listenLocally = async (
  folder: string,
  requests: LocalRequests,
  log: Log,
): Promise<() => void> => {
  const path = socketOf(folder);
  const server = createServer(
    createEndpoint(
      { description: 'a command of this machine', methods: ['POST'], log },
      async (asked, response) => {
        const run = requests[(asked.url ?? '').slice(1)];
        const body = await readJsonBody(asked, maxBodyBytes);
        const result = await run?.(body);
        response.writeHead(run ? 200 : 404).end(JSON.stringify(result));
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

/** Asks the server that uses a data folder. @throws Error with a message for the user */
export const askServer = async (folder: string, name: string, body: object): Promise<unknown> => {
  const path = socketOf(folder);
  const fromHere = `the server of ${folder} does not answer`;
  if (!existsSync(path))
    throw new Error(`${fromHere}: start it, or name its data folder with --data, as root or as its user`);
  const { status, text } = await new Promise<{ status: number; text: string }>((resolve, reject) => {
    const headers = { 'content-type': 'application/json' };
    request({ socketPath: path, path: `/${name}`, method: 'POST', headers }, (response) => {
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
              : `${fromHere} (${code}): start it first`,
          ),
        ),
      )
      .end(JSON.stringify(body));
  });
  const answer: unknown = JSON.parse(text || 'null');
  if (status === 200) return answer;
  const refusal = refusalShape.safeParse(answer).data?.errors[0];
  throw new Error(
    refusal
      ? [refusal.message, refusal.extensions.hint].filter(Boolean).join('; ')
      : `${fromHere} (${status})`,
  );
};
