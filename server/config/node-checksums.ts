// SKEP_NODE_CHECKSUMS: the Node.js archives that hosts may download, as the server's operator has verified them.
import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { getErrorMessage } from '../../shared/error-message.ts';

/** Returns the entries for Linux in the form of SHASUMS256.txt, which the install script expects. */
const parseChecksums = (text: string): string[] =>
  [...text.matchAll(/^[ \t]*([0-9a-fA-F]{64})[ \t]+\*?(node-v[\d.]+-linux-[a-z0-9-]+\.tar\.gz)\s*$/gm)].map(
    ([, sha256 = '', archive]) => `${sha256.toLowerCase()}  ${archive}`,
  );

/** The path of a checksum file, which becomes its entries. */
export const nodeChecksumsSchema = z.string().transform((path, context): readonly string[] => {
  try {
    const entries = parseChecksums(readFileSync(path, 'utf8'));
    if (entries.length > 0) return entries;
    context.addIssue({
      code: 'custom',
      message: `${path} lists no file such as node-v24.11.0-linux-arm64.tar.gz; use the SHASUMS256.txt of a Node.js release`,
    });
  } catch (error) {
    context.addIssue({ code: 'custom', message: `cannot read the file: ${getErrorMessage(error)}` });
  }
  return z.NEVER;
});
