// Lets the server compare the driver options of a volume without receiving them, because they can contain passwords.
import { createHash } from 'node:crypto';

/** Returns null if there are no options. */
export const hashVolumeOptions = (options: Readonly<Record<string, string>>): string | null => {
  const entries = Object.entries(options).sort(([a], [b]) => (a < b ? -1 : 1));
  return entries.length === 0 ? null : createHash('sha256').update(JSON.stringify(entries)).digest('hex');
};
