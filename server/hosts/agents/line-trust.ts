// How an install command verifies the server that it downloads from.
import { X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';
import { computePin } from '../../../shared/certificate-pin.ts';

export type LineTrust = {
  /** Null without TLS, or behind a proxy, whose certificate curl verifies as usual. */
  pin: string | null;
  /** A CA may change the key in a renewal. Machines trust a private one only if they were set up to. */
  issuer: 'SELF' | 'PRIVATE_CA' | 'PUBLIC_CA';
};

/** @param cert in PEM, with the server's own certificate first. */
export const isFromCa = (cert: string): boolean => {
  const parsed = new X509Certificate(cert);
  return !parsed.verify(parsed.publicKey);
};

const isFromPublicCa = (cert: string): boolean => {
  const pems = cert.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  const chain = pems.map((pem) => new X509Certificate(pem));
  return rootCertificates.some((pem) => {
    const root = new X509Certificate(pem);
    return chain.some((link) => link.checkIssued(root) && link.verify(root.publicKey));
  });
};

const toLineTrust = (cert: string | null): LineTrust => {
  if (cert === null) return { pin: null, issuer: 'PUBLIC_CA' };
  const pin = computePin(cert);
  if (!isFromCa(cert)) return { pin, issuer: 'SELF' };
  return { pin, issuer: isFromPublicCa(cert) ? 'PUBLIC_CA' : 'PRIVATE_CA' };
};

/**
 * Returns a function that examines each certificate only once.
 * @param getCertificate returns the one that hosts see, or null if the server does not know it.
 */
export const createLineTrustReader = (getCertificate: () => { cert: string } | null): (() => LineTrust) => {
  let cached: { cert: string | null; trust: LineTrust } | undefined;
  return () => {
    const cert = getCertificate()?.cert ?? null;
    if (cached?.cert !== cert) cached = { cert, trust: toLineTrust(cert) };
    return cached.trust;
  };
};
