// Finds what would keep the server from starting, or users from reaching it, before the installer changes anything.
import { X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, isIP } from 'node:net';
import { createSecureContext } from 'node:tls';
import { getErrorMessage } from '../../shared/error-message.ts';
import { isLoopbackHost } from '../../shared/loopback.ts';
import { sh } from '../../shared/shell-quote.ts';
import type { Config } from '../config/config.ts';
import type { CertificateFiles } from './drop-in.ts';

/** This version introduced `StateDirectory`. */
const minSystemdVersion = 235;

const getHostname = (url: string): string => new URL(url).hostname.replace(/^\[|\]$/g, '');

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

/** @throws Error if clients would refuse the certificate. */
export const checkCertificate = (files: CertificateFiles, consoleUrl: string | null, now: Date): void => {
  const [cert, key] = [readFileSync(files.cert), readFileSync(files.key)];
  let certificate: X509Certificate;
  try {
    createSecureContext({ cert, key });
    certificate = new X509Certificate(cert);
  } catch (error) {
    throw new Error(
      `${files.cert} and ${files.key} are not a PEM certificate and its unencrypted key: ${getErrorMessage(error)}`,
    );
  }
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
