// Creates the root certificate of a swarm. It is a real self-signed certificate, because clients parse and
// hash it.
import { createHash, generateKeyPairSync, randomBytes, sign } from 'node:crypto';

/** The public half of a swarm's root CA, in the formats that the API returns. */
export type CertificateAuthority = {
  /** The PEM certificate, returned as `TLSInfo.TrustRoot`. */
  readonly trustRoot: string;
  /** Base64 of the issuer's DER name. */
  readonly issuerSubject: string;
  /** Base64 of the DER public key. */
  readonly issuerPublicKey: string;
  /** The SHA-256 of the PEM, which forms the middle part of join tokens. */
  readonly digest: Uint8Array;
};

const encodeDer = (tag: number, ...parts: readonly Uint8Array[]): Buffer => {
  const body = Buffer.concat(parts);
  const size = body.length;
  const length = size < 128 ? [size] : size < 256 ? [0x81, size] : [0x82, size >> 8, size & 255];
  return Buffer.concat([Buffer.from([tag, ...length]), body]);
};
const SEQUENCE = 0x30;
const SET = 0x31;
const INTEGER = 0x02;
const BOOLEAN = 0x01;
const BITS = 0x03;
const BYTES = 0x04;
const OID = 0x06;
const PRINTABLE = 0x13;
const UTC_TIME = 0x17;
const fromHex = (text: string): Buffer => Buffer.from(text, 'hex');

const ECDSA_SHA256 = encodeDer(SEQUENCE, encodeDer(OID, fromHex('2a8648ce3d040302')));
const SWARM_CA = encodeDer(
  SEQUENCE,
  encodeDer(
    SET,
    encodeDer(SEQUENCE, encodeDer(OID, fromHex('550403')), encodeDer(PRINTABLE, Buffer.from('swarm-ca'))),
  ),
);
const IS_CA = encodeDer(
  SEQUENCE,
  encodeDer(OID, fromHex('551d13')),
  encodeDer(BOOLEAN, fromHex('ff')),
  encodeDer(BYTES, encodeDer(SEQUENCE, encodeDer(BOOLEAN, fromHex('ff')))),
);

const encodeUtcTime = (date: Date): Buffer =>
  encodeDer(
    UTC_TIME,
    Buffer.from(
      `${date
        .toISOString()
        .replace(/[-:T]|\.\d+/g, '')
        .slice(2)}`,
    ),
  );

/** Creates a P-256 root named `swarm-ca` that is valid for 20 years, like swarmkit's ca/certificates.go. */
export const createCertificateAuthority = (): CertificateAuthority => {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  const notBefore = new Date(Date.now() - 3_600_000);
  const notAfter = new Date(notBefore);
  notAfter.setFullYear(notAfter.getFullYear() + 20);
  const serial = Buffer.concat([fromHex('01'), randomBytes(8)]);
  const body = encodeDer(
    SEQUENCE,
    encodeDer(0xa0, encodeDer(INTEGER, fromHex('02'))),
    encodeDer(INTEGER, serial),
    ECDSA_SHA256,
    SWARM_CA,
    encodeDer(SEQUENCE, encodeUtcTime(notBefore), encodeUtcTime(notAfter)),
    SWARM_CA,
    spki,
    encodeDer(0xa3, encodeDer(SEQUENCE, IS_CA)),
  );
  const signature = sign('sha256', body, privateKey);
  const certificate = encodeDer(SEQUENCE, body, ECDSA_SHA256, encodeDer(BITS, fromHex('00'), signature));
  const lines = certificate.toString('base64').match(/.{1,64}/g) ?? [];
  const trustRoot = `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`;
  return {
    trustRoot,
    issuerSubject: SWARM_CA.toString('base64'),
    issuerPublicKey: spki.toString('base64'),
    digest: createHash('sha256').update(trustRoot).digest(),
  };
};
