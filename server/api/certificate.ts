// Loads the server's TLS certificate, which is either provided by the operator or self-signed.
import { createPrivateKey, createPublicKey, randomBytes, webcrypto, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { getErrorMessage } from '../../shared/error-message.ts';
import type { CertificateSource } from '../config/config.ts';

/** Both values are PEM-encoded. `key` is never logged. */
export type Certificate = { cert: string; key: string };

/** This is the longest lifetime that browsers accept. */
const lifetimeMs = 825 * 86_400_000;
const renewBeforeMs = 30 * 86_400_000;
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };

/** Returns the host names and addresses that clients and agents use to reach this server. */
export const getCertificateNames = ({
  host,
  agentUrl,
}: {
  host: string;
  agentUrl: string | null;
}): readonly string[] => {
  const agentHosts = agentUrl === null ? [] : [new URL(agentUrl).hostname.replace(/^\[|\]$/g, '')];
  return ['localhost', '127.0.0.1', host, ...agentHosts].filter(
    (name) => name !== '0.0.0.0' && name !== '::',
  );
};

const toPem = (kind: string, der: ArrayBuffer): string =>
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

/** @param previous the PEM file being renewed, whose key is reused, or null if there is none. */
const generateCertificate = async (
  names: readonly string[],
  previous: string | null,
): Promise<Certificate> => {
  // These packages are imported lazily, because they are slow to load and rarely needed.
  await import('reflect-metadata');
  const x509 = await import('@peculiar/x509');
  // A file that was replaced by hand can contain a key of another type. In that case a new key is generated.
  const previousKeys = previous === null ? null : await importKeyPair(previous).catch(() => null);
  const keys = previousKeys ?? (await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']));
  const serialNumber = `01${randomBytes(8).toString('hex')}`;
  const now = Date.now();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber,
    // The subject is unique, because OpenSSL tries only the first of several trusted certificates with the
    // same subject.
    name: `CN=Skep server ${serialNumber}`,
    // The certificate is backdated, because a client's clock can be behind.
    notBefore: new Date(now - 3_600_000),
    notAfter: new Date(now + lifetimeMs),
    signingAlgorithm: algorithm,
    // Node's types allow key usages that those of the DOM, which the library uses, do not have yet.
    keys: keys as Parameters<typeof x509.X509CertificateGenerator.createSelfSigned>[0]['keys'],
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
    key: toPem('PRIVATE KEY', await webcrypto.subtle.exportKey('pkcs8', keys.privateKey)),
  };
};

const isCertificateUsable = (cert: string, names: readonly string[]): boolean => {
  const certificate = new X509Certificate(cert);
  const isFresh = new Date(certificate.validTo).getTime() - Date.now() > renewBeforeMs;
  const coversNames = names.every((name) =>
    isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name),
  );
  return isFresh && coversNames;
};

/**
 * The key and the certificate share one file, so a crash cannot leave a mismatched pair. A second file
 * contains only the certificate, for clients to trust. The certificate is renewed 30 days before it expires,
 * or when it lacks a name. Renewal keeps the key, and therefore the pin. Agents are not affected either,
 * because they recognize the server by its identity key.
 */
const loadOrCreateSelfSigned = async (
  dataDir: string,
  names: readonly string[],
  extraNames: readonly string[],
): Promise<Certificate> => {
  const file = join(dataDir, 'tls.pem');
  const stored = existsSync(file) ? readFileSync(file, 'utf8') : null;
  if (stored === null || !isCertificateUsable(stored, names)) {
    const generated = await generateCertificate([...new Set([...names, ...extraNames])], stored);
    writeFileSync(`${file}.new`, generated.key + generated.cert, { mode: 0o600 });
    renameSync(`${file}.new`, file);
    writeFileSync(join(dataDir, 'tls-certificate.pem'), generated.cert, { mode: 0o644 });
    return generated;
  }
  return { cert: stored, key: stored };
};

/** Returns the self-signed certificate of a data folder in PEM, or null if it has none. */
export const readSelfSigned = (dataDir: string): string | null => {
  const file = join(dataDir, 'tls.pem');
  if (!existsSync(file)) return null;
  const certificate = new X509Certificate(readFileSync(file));
  return certificate.verify(certificate.publicKey) ? certificate.toString() : null;
};

/** Generates a self-signed certificate with the same names and a new key. */
export const generateReplacement = (cert: string): Promise<Certificate> => {
  const matches = (new X509Certificate(cert).subjectAltName ?? '').matchAll(/(?:DNS|IP Address):([^,]+)/g);
  return generateCertificate(
    [...matches].map(([, name = '']) => name),
    null,
  );
};

const readSettingFile = (setting: string, path: string): string => {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new Error(`${setting}: ${getErrorMessage(error)}`);
  }
};

/**
 * @param names the host names and addresses for a self-signed certificate.
 * @param extraNames additional names. Changing them does not trigger a renewal, because clients trust the old
 * certificate.
 * @throws Error with a message for the user who starts the server.
 */
export const openCertificate = async (
  source: CertificateSource,
  dataDir: string,
  names: readonly string[],
  extraNames: readonly string[] = [],
): Promise<Certificate | null> => {
  if (source === null) return null;
  if (source.kind === 'self-signed') return loadOrCreateSelfSigned(dataDir, names, extraNames);
  const certificate = {
    cert: readSettingFile('SKEP_TLS_CERT', source.cert),
    key: readSettingFile('SKEP_TLS_KEY', source.key),
  };
  try {
    createSecureContext(certificate);
  } catch (error) {
    throw new Error(
      `SKEP_TLS_CERT, SKEP_TLS_KEY: not a PEM certificate and its PEM key: ${getErrorMessage(error)}`,
    );
  }
  return certificate;
};
