// Encrypts and decrypts backups in the format of age (https://age-encryption.org/v1).
import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import type { ReadableStream as NodeReadableStream } from 'node:stream/web';
import type { Identity } from 'age-encryption';
import { BackupError, cannotProceed } from './backup-error.ts';

export const encryptedSuffix = '.age';
/** The first bytes of an encrypted file. */
export const ageHeader = 'age-encryption.org/';

/** Turns a stream into its encrypted or decrypted form. */
export type Cipher = (input: Readable) => Promise<Readable>;

/** Most servers encrypt nothing, so they never evaluate this package. */
const loadAge = () => import('age-encryption');

const toWebStream = (input: Readable) => Readable.toWeb(input) as ReadableStream<Uint8Array>;
const fromWebStream = (input: ReadableStream<Uint8Array>) => Readable.fromWeb(input as NodeReadableStream);

/** An error of the file system has a code. Those of the library have none. */
const isSystemError = (error: unknown): boolean => error instanceof Error && 'code' in error;

const createDecrypt = async (identities: readonly (string | Identity)[]): Promise<Cipher> => {
  const decrypter = new (await loadAge()).Decrypter();
  for (const identity of identities) decrypter.addIdentity(identity);
  async function* decrypt(input: Readable): AsyncGenerator<Uint8Array> {
    try {
      yield* fromWebStream(await decrypter.decrypt(toWebStream(input)));
    } catch (cause) {
      if (isSystemError(cause)) throw cause;
      throw cause instanceof Error && /no identity matched/.test(cause.message)
        ? cannotProceed('the backup was encrypted to another key than that of --identity')
        : new BackupError('bad', 'it is damaged, incomplete, or not a Skep backup', { cause });
    }
  }
  return async (input) => Readable.from(decrypt(input));
};

/**
 * The server has no private key. `decrypt` uses the file key of the last `encrypt` instead, so that the written
 * file can be verified.
 * @throws BackupError if a recipient is not a public key.
 */
export const createEncryption = async (
  recipients: readonly string[],
): Promise<{ encrypt: Cipher; decrypt: Cipher }> => {
  const encrypter = new (await loadAge()).Encrypter();
  try {
    for (const recipient of recipients) encrypter.addRecipient(recipient);
  } catch (cause) {
    throw cannotProceed('a recipient is mistyped; copy the public key from age-keygen', cause);
  }
  let fileKey: Uint8Array | null = null;
  encrypter.addRecipient({
    wrapFileKey: (key) => {
      fileKey = key.slice();
      return [];
    },
  });
  return {
    encrypt: async (input) => fromWebStream(await encrypter.encrypt(toWebStream(input))),
    decrypt: await createDecrypt([{ unwrapFileKey: () => fileKey }]),
  };
};

/**
 * @param file the output of `age-keygen`.
 * @throws BackupError if it has no valid private key.
 */
export const readIdentityFile = async (file: string): Promise<Cipher> => {
  const identities = (await readFile(file, 'utf8')).toUpperCase().match(/AGE-SECRET-KEY-[\w-]+/g) ?? [];
  const invalid = cannotProceed(`${file} has no valid private key; use the file of age-keygen`);
  if (identities.length === 0) throw invalid;
  // The library's error would quote the key.
  return createDecrypt(identities).catch(() => Promise.reject(invalid));
};
