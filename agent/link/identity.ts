// The agent's identity: its key pair and, after enrolment, its host id and the trusted server key.
import { createPrivateKey, generateKeyPairSync, sign } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { createFolder } from '../../shared/create-folder.ts';
import { exportPublicKey } from '../../shared/signature.ts';
import { replaceFile } from '../durable-file.ts';

const membershipSchema = z.object({
  host: z.string().check(z.minLength(1)),
  serverKey: z.string().check(z.minLength(1)),
  /** The highest server term that this agent has seen. See `verifyTerm`. */
  term: z.optional(z.number()),
  /** Whether the server has said that this host may leave by itself. */
  isEphemeral: z.optional(z.boolean()),
});

/** The result of enrolment: this host's id and the server's Ed25519 public key (SPKI DER, base64url). */
export type Membership = z.infer<typeof membershipSchema>;

/** The agent's identity, stored in its state folder. */
export type Identity = ReturnType<typeof openIdentity>;

/**
 * Opens the identity in a folder. The key pair is generated on the first start, before enrolment, so a crash
 * between the two loses nothing. The private key never leaves the folder.
 *
 * @throws Error if a file in the folder is invalid
 */
export function openIdentity(folder: string) {
  createFolder(folder);
  const keyPath = join(folder, 'agent.key');
  if (!existsSync(keyPath)) {
    const { privateKey } = generateKeyPairSync('ed25519');
    replaceFile(keyPath, privateKey.export({ type: 'pkcs8', format: 'pem' }).toString());
  }
  const privateKey = createPrivateKey(readFileSync(keyPath));
  let membership = readMembership(folder);
  return {
    /** Ed25519 public key, SPKI DER in base64url. */
    get publicKey() {
      return exportPublicKey(privateKey);
    },
    /** Ed25519 signature over UTF-8 text, in base64url. */
    sign: (text: string): string => sign(null, Buffer.from(text), privateKey).toString('base64url'),
    /** Undefined until enrolled. */
    membership: (): Membership | undefined => membership,
    /** Applies the change until the agent stops, even if this throws because it cannot be saved. */
    updateMembership: (change: Pick<Membership, 'term' | 'isEphemeral'>): void => {
      if (membership === undefined) return;
      membership = { ...membership, ...change };
      replaceFile(getMembershipPath(folder), `${JSON.stringify(membership)}\n`);
    },
    /** The membership is durable when this returns. */
    saveMembership: (next: Membership): void => {
      replaceFile(getMembershipPath(folder), `${JSON.stringify(next)}\n`);
      membership = next;
    },
  };
}

/**
 * Reads the stored membership, or returns undefined before enrolment.
 *
 * @throws Error if the file is invalid
 */
export function readMembership(folder: string): Membership | undefined {
  const path = getMembershipPath(folder);
  if (!existsSync(path)) return undefined;
  const parsed = membershipSchema.safeParse(JSON.parse(readFileSync(path, 'utf8')));
  if (!parsed.success) throw new Error(`${path} is not valid; delete it to enrol again`);
  return parsed.data;
}

function getMembershipPath(folder: string): string {
  return join(folder, 'membership.json');
}
