// Creates a self-signed certificate for 127.0.0.1 with any period of validity.
import { webcrypto } from 'node:crypto';

const dayMs = 86_400_000;

/**
 * Returns a key and its certificate in one PEM text.
 * @param hostnames further names for which it is valid.
 */
export const createCertificate = async (
  ageDays: number,
  remainingDays: number,
  hostnames: readonly string[] = [],
): Promise<string> => {
  await import('reflect-metadata');
  const x509 = await import('@peculiar/x509');
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: 'CN=test',
    notBefore: new Date(Date.now() - ageDays * dayMs),
    notAfter: new Date(Date.now() + remainingDays * dayMs),
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new x509.SubjectAlternativeNameExtension([
        { type: 'ip', value: '127.0.0.1' },
        ...hostnames.map((value) => ({ type: 'dns' as const, value })),
      ]),
    ],
  });
  const key = x509.PemConverter.encode(
    await webcrypto.subtle.exportKey('pkcs8', keys.privateKey),
    'PRIVATE KEY',
  );
  return `${key}\n${certificate.toString('pem')}\n`;
};
