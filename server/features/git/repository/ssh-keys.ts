// Generates deploy keys, and parses host keys. The formats are those of RFC 4253 and OpenSSH's PROTOCOL.key.
import { createHash, generateKeyPairSync, randomBytes } from 'node:crypto';

export type DeployKey = { privateKey: string; publicKey: string };

const encodeLength = (length: number): Buffer => Buffer.from(length.toString(16).padStart(8, '0'), 'hex');
const encodeStrings = (...values: (string | Buffer)[]): Buffer =>
  Buffer.concat(values.flatMap((value) => [encodeLength(Buffer.byteLength(value)), Buffer.from(value)]));

/** Node cannot export OpenSSH's format, and most versions of OpenSSH read Ed25519 keys in no other. */
export const generateDeployKey = (comment: string): DeployKey => {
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
