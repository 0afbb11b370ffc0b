// Reads the certificate pins that a user gives with --pin or SKEP_SERVER_PIN.
import { readFileSync } from 'node:fs';
import { computePin } from '../shared/certificate-pin.ts';
import { usageError } from './complaint.ts';

const example = 'Use the sha256//… that the server logs at its start, or a copy of its tls-certificate.pem';

/** The certificates of a PEM file. */
export const splitCertificates = (pem: string): string[] =>
  pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];

const readPinsOfFile = (path: string): string[] => {
  try {
    const content = readFileSync(path);
    const certificates = splitCertificates(content.toString());
    return certificates.length > 0 ? certificates.map(computePin) : [computePin(content)];
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    throw usageError(
      syscall === undefined
        ? `${path} contains no valid certificate.`
        : `'${path}' is neither a pin nor a readable certificate file (${code}).`,
      example,
    );
  }
};

const parsePin = (text: string): string[] => {
  const digest = /^sha256\/\/(.*)$/i.exec(text)?.[1];
  if (digest === undefined) return readPinsOfFile(text);
  if (!/^[\w+/-]{43}=?$/.test(digest)) throw usageError(`'${text}' is not a complete pin.`, example);
  return [`sha256//${Buffer.from(digest, 'base64').toString('base64')}`];
};

/**
 * @param values pins or certificate files; each may list several, separated by commas or, as for curl, semicolons.
 * @throws Complaint BAD_USAGE
 */
export const parsePins = (values: readonly string[]): string[] => [
  ...new Set(values.flatMap((value) => value.split(/[,;]/)).flatMap((text) => parsePin(text.trim()))),
];

/** A pin promises that the key reaches only that server, which plain HTTP cannot keep. @throws Complaint BAD_USAGE */
export const requireTlsForPins = (urls: string, pins: readonly string[]): void => {
  const plain = urls.split(',').find((url) => url.startsWith('http:'));
  if (plain !== undefined && pins.length > 0)
    throw usageError(`A pin cannot be checked for ${plain}, which has no TLS.`, 'Use https://, or no pin');
};
