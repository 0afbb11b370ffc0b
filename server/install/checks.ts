// Finds what would keep the server from starting, or users from reaching it, before the installer changes anything.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, isIP } from 'node:net';
import { getErrorMessage } from '../../shared/error-message.ts';
import { isLoopbackHost } from '../../shared/loopback.ts';
import { sh } from '../../shared/shell-quote.ts';
import { type Config, removeIpv6Brackets } from '../config/config.ts';
import type { CertificateFiles } from './drop-in.ts';

/** This version introduced `StateDirectory`. */
const minSystemdVersion = 235;

const getHostname = (url: string): string => removeIpv6Brackets(new URL(url).hostname);

/** @throws Error if the version is too old. */
export const checkSystemdVersion = (version: number): void => {
  if (version < minSystemdVersion)
    throw new Error(
      `this machine has systemd ${version}, but the unit needs ${minSystemdVersion} or newer. Run the server in a container instead`,
    );
};

/** @throws Error if the server could not listen. */
export const checkPort = async ({ host, port, behindProxy }: Config): Promise<void> => {
  const probe = createServer().listen(port, host);
  try {
    await once(probe, 'listening');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE')
      throw new Error(`the server cannot listen on ${host}: ${getErrorMessage(error)}`);
    const alternative = behindProxy ? 'choose another port with --port' : 'put another port into --url';
    throw new Error(
      `another program uses port ${port}. Stop it, or ${alternative}. If it is a reverse proxy for Skep, add --behind-proxy. To find it, run: ${sh`ss --listening --tcp --processes sport = ${`:${port}`}`}`,
    );
  }
  await once(probe.close(), 'close');
};

/** @param problem describes a file that `parse` rejects. */
const readPemFile = <T>(option: string, path: string, parse: (pem: Buffer) => T, problem: string): T => {
  if (!existsSync(path))
    throw new Error(`${path} does not exist. Put the file back, or name another with ${option}`);
  const pem = readFileSync(path);
  try {
    return parse(pem);
  } catch {
    throw new Error(`${path} ${problem}. Name another file with ${option}`);
  }
};

/** @throws Error if the server or its clients would refuse the certificate. */
export const checkCertificate = (files: CertificateFiles, consoleUrl: string | null, now: Date): void => {
  // As text, a DER file is invalid here, as it is for the server.
  const parseCertificate = (pem: Buffer): X509Certificate => new X509Certificate(pem.toString());
  const certificate = readPemFile('--cert', files.cert, parseCertificate, 'is not a PEM certificate');
  const key = readPemFile(
    '--key',
    files.key,
    createPrivateKey,
    'is not a PEM private key without a passphrase',
  );
  if (!certificate.checkPrivateKey(key))
    throw new Error(
      `${files.key} is not the key of the first certificate in ${files.cert}. Correct --cert or --key`,
    );
  if (certificate.validToDate < now)
    throw new Error(`${files.cert} expired on ${certificate.validToDate.toISOString()}. Renew it`);
  const hostname = consoleUrl && getHostname(consoleUrl);
  if (hostname && !(isIP(hostname) ? certificate.checkIP(hostname) : certificate.checkHost(hostname)))
    throw new Error(
      `${files.cert} is for ${certificate.subjectAltName ?? certificate.subject}, not for ${hostname}. Correct --url or --cert`,
    );
};

/** Returns null if the address looks reachable. Its DNS record may follow later, so this is no error. */
export const findAddressWarning = async (consoleUrl: string): Promise<string | null> => {
  const hostname = getHostname(consoleUrl);
  if (isLoopbackHost(hostname))
    return `other machines cannot reach ${hostname}. To connect them, run this again with this machine’s name or address in --url`;
  return lookup(hostname).then(
    () => null,
    () =>
      `this machine cannot resolve ${hostname}. Create its DNS record, or run this again with an IP address in --url`,
  );
};
