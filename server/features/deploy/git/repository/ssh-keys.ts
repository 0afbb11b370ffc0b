// Generates deploy keys, and parses host keys. The formats are those of RFC 4253 and OpenSSH's PROTOCOL.key.
import { createHash, generateKeyPair, generateKeyPairSync, randomBytes } from 'node:crypto';
import { promisify } from 'node:util';

export const deployKeyTypes = ['ED25519', 'RSA'] as const;
export type DeployKeyType = (typeof deployKeyTypes)[number];
export type DeployKey = { privateKey: string; publicKey: string };

const encodeLength = (length: number): Buffer => Buffer.from(length.toString(16).padStart(8, '0'), 'hex');
const encodeStrings = (...values: (string | Buffer)[]): Buffer =>
  Buffer.concat(values.flatMap((value) => [encodeLength(Buffer.byteLength(value)), Buffer.from(value)]));

/** Node cannot export OpenSSH's format, and most versions of OpenSSH read Ed25519 keys in no other. */
const generateEd25519Key = (comment: string): DeployKey => {
  const { d = '', x = '' } = generateKeyPairSync('ed25519').privateKey.export({ format: 'jwk' });
  const point = Buffer.from(x, 'base64url');
  const publicPart = encodeStrings('ssh-ed25519', point);
  const check = randomBytes(4);
  const secret = Buffer.concat([Buffer.from(d, 'base64url'), point]);
  const privatePart = Buffer.concat([check, check, publicPart, encodeStrings(secret, comment)]);
  const padding = Buffer.from([1, 2, 3, 4, 5, 6, 7].slice(0, (8 - (privatePart.length % 8)) % 8));
  const body = Buffer.concat([
    Buffer.from('openssh-key-v1\0'),
    encodeStrings('none', 'none', ''),
    encodeLength(1),
    encodeStrings(publicPart, Buffer.concat([privatePart, padding])),
  ]).toString('base64');
  const label = 'OPENSSH PRIVATE KEY';
  return {
    privateKey: `-----BEGIN ${label}-----\n${body.replace(/.{1,70}/g, '$&\n')}-----END ${label}-----\n`,
    publicKey: `ssh-ed25519 ${publicPart.toString('base64')} ${comment}`,
  };
};

/** SSH's integers are signed, so one whose first bit is set gets a zero byte in front. */
const toPositiveInteger = (base64url: string): Buffer => {
  const bytes = Buffer.from(base64url, 'base64url');
  return bytes.readInt8() < 0 ? Buffer.concat([Buffer.alloc(1), bytes]) : bytes;
};

/** The size is the default of ssh-keygen. Finding the primes can take a second, so it runs in the thread pool. */
const generateRsaKey = async (comment: string): Promise<DeployKey> => {
  const { privateKey, publicKey } = await promisify(generateKeyPair)('rsa', { modulusLength: 3_072 });
  const { e = '', n = '' } = publicKey.export({ format: 'jwk' });
  const publicPart = encodeStrings('ssh-rsa', toPositiveInteger(e), toPositiveInteger(n));
  return {
    privateKey: String(privateKey.export({ type: 'pkcs1', format: 'pem' })),
    publicKey: `ssh-rsa ${publicPart.toString('base64')} ${comment}`,
  };
};

export const generateDeployKey = async (type: DeployKeyType, comment: string): Promise<DeployKey> =>
  type === 'RSA' ? generateRsaKey(comment) : generateEd25519Key(comment);

export const getDeployKeyType = ({ publicKey }: DeployKey): DeployKeyType =>
  publicKey.startsWith('ssh-rsa ') ? 'RSA' : 'ED25519';

/**
 * @param line a public key, or a line of known_hosts.
 * @returns `TYPE BASE64`, or null if the line has no key.
 */
export const parseHostKey = (line: string): string | null => {
  const [, type, data] =
    /^(?:[^@#\s]\S*\s+)?(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp\d{3})\s+([A-Za-z\d+/]{60,}=*)(?:\s|$)/.exec(
      line.trim(),
    ) ?? [];
  if (!type || !data) return null;
  const prefix = encodeStrings(type);
  return Buffer.from(data, 'base64').subarray(0, prefix.length).equals(prefix) ? `${type} ${data}` : null;
};

/** Returns the fingerprint as `ssh-keygen -l` prints it. */
export const getFingerprint = (key: string): string => {
  const digest = createHash('sha256').update(Buffer.from(key.split(' ')[1] ?? '', 'base64'));
  return `SHA256:${digest.digest('base64').replace(/=+$/, '')}`;
};
