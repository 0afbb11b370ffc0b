// Remembers that the server has refused an enrolment secret as revoked, so that the agent never sends it again. A
// restored server might accept it.
import { existsSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../durable-file.ts';
import type { Log } from '../log.ts';

/** The id is the part of a secret that is not confidential. */
const toEnrolmentId = (secret: string): string => secret.replace(/^skep_enr_|\..*$/g, '');

export type RevokedSecret = ReturnType<typeof openRevokedSecret>;

/** @param secret the secret that the agent was started with, if any. */
export function openRevokedSecret({
  folder,
  secret,
  log,
}: {
  folder: string;
  secret: string | undefined;
  log: Log;
}) {
  const path = join(folder, 'revoked-enrolment');
  /** The install script stores the secret here. A file elsewhere belongs to the operator. */
  const secretPath = join(folder, 'enrolment');
  const id = secret === undefined ? undefined : toEnrolmentId(secret);
  const storedId = existsSync(path) ? readFileSync(path, 'utf8').trim() : undefined;
  let revokedId = id === undefined || id === storedId ? storedId : undefined;

  const drop = (): void => {
    revokedId = id;
    try {
      // The file must stay, because the agent's settings name it. It is emptied first, which works on a full disk.
      if (existsSync(secretPath)) truncateSync(secretPath);
      replaceFile(path, `${id}\n`);
    } catch (error) {
      log.warn({ error: String(error) }, 'the revoked enrolment secret could not be deleted');
    }
  };
  // The same install command has run again.
  if (id !== undefined && id === storedId) drop();

  return {
    /** The id of the revoked enrolment. Undefined if none was revoked, or the agent has another secret now. */
    id: (): string | undefined => revokedId,
    /** Deletes the secret, and stores its id, because the environment can bring the secret back at the next start. */
    drop,
  };
}
