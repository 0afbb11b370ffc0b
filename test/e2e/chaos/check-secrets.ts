// Searches every file that the system and the clients wrote for the secrets that were in transit, in five
// encodings.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Arena } from './arena.ts';

/** The key files of the processes themselves are where those keys belong. */
const ownKeyFilePattern = /server-key\.pem$|identity|key\.pem$|\.sock$/;
/** A sample is enough to find a kind of leak, and each secret is searched for in each file. */
const maxSampledSecrets = 40;
/**
 * Returns the base64 of the middle of a text for each of the three alignments, so that it matches whatever
 * precedes it.
 */
const encodeBase64Variants = (text: string): string[] =>
  [0, 1, 2].map((shift) =>
    Buffer.from(text.slice(shift, shift + 3 * Math.floor((text.length - shift) / 3)))
      .toString('base64')
      .slice(0, -4),
  );

const listEncodings = (secret: string): string[] => [
  secret,
  Buffer.from(secret).toString('hex'),
  encodeURIComponent(secret),
  JSON.stringify(secret).slice(1, -1),
  ...encodeBase64Variants(secret),
];

const listFiles = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((path) => join(folder, path))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() && !ownKeyFilePattern.test(path));

/** Reports each file that contains a secret (promise 7). */
export const checkSecrets = ({ system, folder, proxies, secrets, random }: Arena): string[] => {
  const allSecrets = new Set([
    ...secrets,
    ...[...proxies.values()].flatMap((proxy) => [...proxy.collected()]),
  ]);
  const sample = [...allSecrets].sort(() => random.next() - 0.5).slice(0, maxSampledSecrets);
  const faults: string[] = [];
  for (const path of [...listFiles(system.dir), ...listFiles(folder)]) {
    const bytes = readFileSync(path);
    for (const secret of [...sample, system.server.adminKey]) {
      // The first key is printed exactly once, to standard output, which is the log file here.
      const expectedCount = secret === system.server.adminKey && path === system.server.logPath ? 1 : 0;
      for (const encoded of new Set(listEncodings(secret))) {
        let count = 0;
        for (let index = bytes.indexOf(encoded); index >= 0; index = bytes.indexOf(encoded, index + 1))
          count += 1;
        const allowed = encoded === secret ? expectedCount : 0;
        if (count > allowed) faults.push(`${path} holds a secret: ${secret.slice(0, 12)}…, ${count} times`);
      }
    }
  }
  return [...new Set(faults)];
};
