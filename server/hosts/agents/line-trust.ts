// How an install line verifies the server that it downloads from.
import { X509Certificate } from 'node:crypto';
import { computePin } from '../../../shared/certificate-pin.ts';

export type LineTrust = {
  /** Null without TLS, or behind a proxy, whose certificate curl verifies as usual. */
  pin: string | null;
  /** A CA issued the certificate, so a renewal may change its key. */
  isFromCa: boolean;
};

/** @param certificate the one that hosts see, in PEM, or null if the server does not know it. */
export const toLineTrust = (certificate: { cert: string } | null): LineTrust => {
  if (!certificate) return { pin: null, isFromCa: false };
  const parsed = new X509Certificate(certificate.cert);
  return { pin: computePin(certificate.cert), isFromCa: !parsed.verify(parsed.publicKey) };
};
