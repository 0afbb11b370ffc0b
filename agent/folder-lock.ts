// Ensures one agent per state folder. Two agents sharing a journal would each run commands that the other had
// started.
import { createHash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { createServer } from 'node:net';
import { createFolder } from '../shared/create-folder.ts';

/**
 * Creates the folder if needed and locks it until this process exits. Linux frees the lock with the process,
 * so a kill leaves no stale lock. On other platforms nothing is locked, and processes in other network
 * namespaces are not detected.
 *
 * @throws Error if another agent has locked the folder
 */
export async function lockFolder(folder: string): Promise<{ release(): Promise<void> }> {
  createFolder(folder);
  if (process.platform !== 'linux') return { release: async () => {} };
  const name = createHash('sha256').update(realpathSync(folder)).digest('hex').slice(0, 32);
  // The lock is an abstract socket, which has a name but no file. Nothing connects to it.
  const server = createServer((socket) => socket.destroy()).unref();
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) =>
      reject(
        'code' in error && error.code === 'EADDRINUSE'
          ? new Error(`${folder} is in use by another agent`)
          : error,
      ),
    );
    server.listen({ path: `\0skep-agent-${name}` }, resolve);
  });
  return {
    release: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
      }),
  };
}
