// Decides whether `skep` trusts the certificate of a server.
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { checkServerIdentity, type TLSSocket } from 'node:tls';
import { computePin } from '../shared/certificate-pin.ts';
import { splitCertificates } from './pins.ts';

/** `code` is PIN_MISMATCH or an OpenSSL error code. */
export class CertificateError extends Error {
  override name = 'CertificateError';
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/**
 * Of several trusted self-signed certificates with the same subject, OpenSSL tries only the first. Servers up to 0.1.0
 * all used one subject.
 */
const isInExtraCertificates = (certificate: Buffer): boolean => {
  try {
    return splitCertificates(readFileSync(process.env.NODE_EXTRA_CA_CERTS ?? '', 'utf8')).some((pem) =>
      new X509Certificate(pem).raw.equals(certificate),
    );
  } catch {
    // Node has already warned about a file that it cannot read.
    return false;
  }
};

/**
 * With pins, only the key counts, as for curl's `--insecure --pinnedpubkey`. Without, the usual rules of TLS apply.
 *
 * @param socket after its handshake with `rejectUnauthorized: false`.
 * @throws CertificateError
 */
export const verifyCertificate = (socket: TLSSocket, host: string, pins: readonly string[]): void => {
  const certificate = socket.getPeerCertificate();
  if (pins.length > 0) {
    const pin = computePin(certificate.raw);
    if (pins.includes(pin)) return;
    throw new CertificateError(
      'PIN_MISMATCH',
      `its certificate has the fingerprint ${pin}, which is not trusted`,
    );
  }
  // Node's own switch for turning the check off keeps working.
  if (socket.authorized || process.env.NODE_TLS_REJECT_UNAUTHORIZED === '0') return;
  let code = String(socket.authorizationError);
  if (code === 'DEPTH_ZERO_SELF_SIGNED_CERT' && isInExtraCertificates(certificate.raw)) {
    const now = Date.now();
    if (now > Date.parse(certificate.valid_to)) code = 'CERT_HAS_EXPIRED';
    else if (now < Date.parse(certificate.valid_from)) code = 'CERT_NOT_YET_VALID';
    else if (checkServerIdentity(host, certificate)) code = 'ERR_TLS_CERT_ALTNAME_INVALID';
    else return;
  }
  throw new CertificateError(code, 'its certificate is not trusted');
};
