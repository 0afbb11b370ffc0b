// The options of `skep-server install`.
import { resolve } from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { accountNameSchema } from '../access/managed-accounts.ts';
import { installServer, type Release } from './install.ts';
import type { PlanOptions } from './plan.ts';

type Flags = {
  url?: URL;
  owner?: string;
  port?: number;
  cert?: string;
  key?: string;
  behindProxy?: boolean;
  selfSigned?: boolean;
  dryRun?: boolean;
};

/** An address without a scheme uses HTTPS. */
export const parseServerUrl = (text: string): URL => {
  const url = URL.parse(text.includes('://') ? text.trim() : `https://${text.trim()}`);
  // The URL standard allows quotes and `$` in a host name.
  if (
    url === null ||
    !/^(\[.*\]|[\w.-]+)$/.test(url.hostname) ||
    url.username ||
    url.password ||
    url.port === '0'
  )
    throw new InvalidArgumentError('Use an address such as https://skep.example.org:4000.');
  if (url.protocol !== 'https:')
    throw new InvalidArgumentError(`Hosts and users connect over TLS, so use https://${url.host}.`);
  if (url.href !== `${url.origin}/`)
    throw new InvalidArgumentError(
      `Skep needs a host name or port of its own, without a path: ${url.origin}`,
    );
  if (['0.0.0.0', '[::]'].includes(url.hostname))
    throw new InvalidArgumentError('Use the name or address with which other machines reach this one.');
  return url;
};

const parseOwner = (text: string): string => {
  const { data, error } = accountNameSchema.safeParse(text);
  if (error) throw new InvalidArgumentError(`The name ${error.issues[0]?.message}.`);
  return data;
};

const parsePort = (text: string): number => {
  const port = Number(text);
  if (Number.isInteger(port) && port > 0 && port <= 65_535) return port;
  throw new InvalidArgumentError('Use a number from 1 to 65535.');
};

/** Links are not followed, because certbot points them to each renewed file. */
const parsePath = (text: string): string => {
  const path = resolve(text);
  if (/[\p{Cc}\\"$]/u.test(path))
    throw new InvalidArgumentError('The unit cannot name a path with a backslash, a line break, " or $.');
  return path;
};

const toTlsOption = ({ cert, key, behindProxy, selfSigned }: Flags, command: Command): PlanOptions['tls'] => {
  if (cert !== undefined && key !== undefined) return { cert, key };
  if (cert !== undefined || key !== undefined) return command.error('error: use --cert and --key together');
  if (behindProxy) return 'proxy';
  return selfSigned ? 'self-signed' : undefined;
};

export const addInstallAction = (command: Command, release: Release): Command =>
  command
    .option('--url <url>', 'the address with which hosts and users reach the server', parseServerUrl)
    .option('--owner <name>', 'the account to invite, unless an owner exists', parseOwner)
    .option('--cert <file>', 'your certificate with its chain, PEM', parsePath)
    .option('--key <file>', 'the private key of that certificate, PEM', parsePath)
    .addOption(
      new Option('--behind-proxy', 'listen on 127.0.0.1, for a reverse proxy that terminates TLS').conflicts([
        'cert',
        'key',
      ]),
    )
    .addOption(
      new Option('--self-signed', 'create a certificate; the default of a new server').conflicts([
        'cert',
        'key',
        'behindProxy',
      ]),
    )
    .option(
      '--port <port>',
      'the port to listen on; default: that of --url, or 4000 behind a proxy',
      parsePort,
    )
    .option('--dry-run', 'run the checks and print the files, but change nothing')
    .action((flags: Flags) =>
      installServer({
        ...flags,
        tls: toTlsOption(flags, command),
        isDryRun: flags.dryRun === true,
        ...release,
      }),
    );
