// Parses the certificate pins from --pin or SKEP_SERVER_PIN.
import { readFileSync } from 'node:fs';
import { computePin } from '../shared/certificate-pin.ts';
import { usageError } from './cli-error.ts';

const pinHint = 'Use the sha256//… that the server logs at its start, or a copy of its tls-certificate.pem';

/** Splits a PEM file into its certificates. */
export const splitCertificates = (pem: string): string[] =>
  pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];

const readPinsFromFile = (path: string): string[] => {
  try {
    const content = readFileSync(path);
    const certificates = splitCertificates(content.toString());
    return certificates.length > 0 ? certificates.map(computePin) : [computePin(content)];
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    throw usageError(
      syscall === undefined
        ? `${path} contains no valid certificate.`
        : `'${path}' is neither a fingerprint nor a readable certificate file (${code}).`,
      pinHint,
    );
  }
};

const parsePin = (text: string): string[] => {
  const digest = /^sha256\/\/(.*)$/i.exec(text)?.[1];
  if (digest === undefined) return readPinsFromFile(text);
  if (!/^[\w+/-]{43}=?$/.test(digest)) throw usageError(`'${text}' is not a complete fingerprint.`, pinHint);
  return [`sha256//${Buffer.from(digest, 'base64').toString('base64')}`];
};

/**
 * @param values pins or certificate files. Each may list several, separated by commas or, as in curl,
 * semicolons.
 * @throws CliError BAD_USAGE
 */
export const parsePins = (values: readonly string[]): string[] => [
  ...new Set(values.flatMap((value) => value.split(/[,;]/)).flatMap((text) => parsePin(text.trim()))),
];

/**
 * A pin guarantees that the key reaches only that server, which plain HTTP cannot ensure.
 * @throws CliError BAD_USAGE
 */
export const requireTlsForPins = (urls: string, pins: readonly string[]): void => {
  const httpUrl = urls.split(',').find((url) => url.startsWith('http:'));
  if (httpUrl !== undefined && pins.length > 0)
    throw usageError(
      `A fingerprint cannot be checked for ${httpUrl}, which has no TLS.`,
      'Use https://, or remove the fingerprint',
    );
};
