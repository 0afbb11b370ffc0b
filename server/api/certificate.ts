// The server's TLS certificate: the operator's own, or a self-signed one.
import { createPrivateKey, createPublicKey, randomBytes, webcrypto, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import type { CertificateSource } from '../config/config.ts';

/** Both in PEM. `key` is never logged. */
export type Certificate = { cert: string; key: string };

/** The longest that browsers accept. */
const lifetimeMs = 825 * 86_400_000;
const renewBeforeMs = 30 * 86_400_000;
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };

/** Names and addresses that callers and agents use for this server. */
export const certificateNames = ({
  host,
  agentUrl,
}: {
  host: string;
  agentUrl: string | null;
}): readonly string[] => {
  const dialled = agentUrl === null ? [] : [new URL(agentUrl).hostname.replace(/^\[|\]$/g, '')];
  return ['localhost', '127.0.0.1', host, ...dialled].filter((name) => name !== '0.0.0.0' && name !== '::');
};

const pem = (kind: string, der: ArrayBuffer): string =>
  `-----BEGIN ${kind}-----\n${(
    Buffer.from(der)
      .toString('base64')
      .match(/.{1,64}/g) ?? []
  ).join('\n')}\n-----END ${kind}-----\n`;

const importKeyPair = async (privateKeyPem: string): Promise<webcrypto.CryptoKeyPair> => {
  const privateKey = createPrivateKey(privateKeyPem);
  const pkcs8 = privateKey.export({ type: 'pkcs8', format: 'der' });
  const spki = createPublicKey(privateKey).export({ type: 'spki', format: 'der' });
  return {
    privateKey: await webcrypto.subtle.importKey('pkcs8', pkcs8, algorithm, true, ['sign']),
    publicKey: await webcrypto.subtle.importKey('spki', spki, algorithm, true, ['verify']),
  };
};

/** @param previous the PEM file that is renewed, whose key is used again; null: there is none. */
const make = async (names: readonly string[], previous: string | null): Promise<Certificate> => {
  // Imported here, because they are slow to load and rarely needed.
  await import('reflect-metadata');
  const x509 = await import('@peculiar/x509');
  // A file that somebody replaced by hand can have a key of another type, which gets a successor.
  const previousKeys = previous === null ? null : await importKeyPair(previous).catch(() => null);
  const keys = previousKeys ?? (await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']));
  const serialNumber = `01${randomBytes(8).toString('hex')}`;
  const now = Date.now();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber,
    // Of several trusted certificates with the same subject, OpenSSL tries only the first.
    name: `CN=Skep server ${serialNumber}`,
    // Callers' clocks can be behind.
    notBefore: new Date(now - 3_600_000),
    notAfter: new Date(now + lifetimeMs),
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(
        names.map((value) => ({ type: isIP(value) ? ('ip' as const) : ('dns' as const), value })),
      ),
    ],
  });
  return {
    cert: `${certificate.toString('pem')}\n`,
    key: pem('PRIVATE KEY', await webcrypto.subtle.exportKey('pkcs8', keys.privateKey)),
  };
};

const serves = (cert: string, names: readonly string[]): boolean => {
  const certificate = new X509Certificate(cert);
  const lasts = new Date(certificate.validTo).getTime() - Date.now() > renewBeforeMs;
  const named = names.every((name) => (isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name)));
  return lasts && named;
};

/**
 * Key and certificate are in one file, so a crash cannot leave two that do not match. A second file has the certificate
 * alone, for callers to trust. It is renewed 30 days before it expires, or when a name is missing. The key stays, and with
 * it the pin. Agents do not notice either: they know the server by its identity key.
 */
const selfSigned = async (
  dataDir: string,
  names: readonly string[],
  more: readonly string[],
): Promise<Certificate> => {
  const file = join(dataDir, 'tls.pem');
  const kept = existsSync(file) ? readFileSync(file, 'utf8') : null;
  if (kept === null || !serves(kept, names)) {
    const made = await make([...new Set([...names, ...more])], kept);
    writeFileSync(`${file}.new`, made.key + made.cert, { mode: 0o600 });
    renameSync(`${file}.new`, file);
    writeFileSync(join(dataDir, 'tls-certificate.pem'), made.cert, { mode: 0o644 });
    return made;
  }
  return { cert: kept, key: kept };
};

const readFile = (setting: string, path: string): string => {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new Error(`${setting}: ${error instanceof Error ? error.message : String(error)}`);
  }
};

/**
 * @param names host names and addresses for a self-signed certificate.
 * @param more further ones. A change of these does not renew it, because callers trust the old one.
 * @throws Error with a message for the person who starts the server.
 */
export const openCertificate = async (
  source: CertificateSource,
  dataDir: string,
  names: readonly string[],
  more: readonly string[] = [],
): Promise<Certificate | null> => {
  if (source === null) return null;
  if (source.kind === 'self-signed') return selfSigned(dataDir, names, more);
  const certificate = {
    cert: readFile('SKEP_TLS_CERT', source.cert),
    key: readFile('SKEP_TLS_KEY', source.key),
  };
  try {
    createSecureContext(certificate);
  } catch (error) {
    throw new Error(
      `SKEP_TLS_CERT, SKEP_TLS_KEY: not a PEM certificate and its PEM key: ${error instanceof Error ? error.message : String(error)}`,
    );
  }
  return certificate;
};
