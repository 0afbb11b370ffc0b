// Reads the agent's configuration from environment variables and flags. The enrolment secret has no flag.

import { readFileSync, readSync } from 'node:fs';
import { isIP } from 'node:net';
import { parseArgs } from 'node:util';
import * as z from 'zod/mini';
import {
  type AllowedName,
  allowedNames,
  allowGroups,
  engineControlGrant,
  groupsOffByDefault,
  privilegedGrant,
  privilegedGroups,
  serviceReadCommands,
} from '../protocol/allow.ts';
import type { HostAddress } from '../protocol/report.ts';
import { withAgentPath } from '../shared/agent-address.ts';
import { getErrorMessage } from '../shared/error-message.ts';
import { isLoopbackHost } from '../shared/loopback.ts';
import { quoteForShell } from '../shared/shell-quote.ts';
import type { Enrolment } from './link/connection-loop.ts';
import type { ServerAddress } from './link/dial.ts';
import { readMembership } from './link/identity.ts';

/** The configuration is invalid. The message names the setting and the reason, but never a secret value. */
export class ConfigError extends Error {}

const settingsShape = z.object({
  /** `wss://server:4000/agent`, or `ws+unix:/path/to.sock:/agent`. Several, separated by commas, are tried in turn. Required. */
  SKEP_AGENT_SERVER: z.string({ error: 'is missing; set it to the server’s URL, wss://…/agent' }),
  /** `none`: a proxy terminates TLS, and the agent trusts its certificate. */
  SKEP_AGENT_BINDING: z._default(z.enum(['required', 'none']), 'required'),
  /** PEM file with the CA of such a proxy, trusted in addition to the public ones. */
  SKEP_AGENT_CA_FILE: z.optional(z.string()),
  /** Folder of the agent’s key and journal; one per agent. */
  SKEP_AGENT_STATE: z._default(z.string().check(z.minLength(1)), '/var/lib/skep-agent'),
  /** Socket of the Docker Engine. */
  SKEP_AGENT_DOCKER_SOCKET: z._default(z.string().check(z.minLength(1)), '/var/run/docker.sock'),
  /** One-time enrolment secret, ignored once enrolled. Not a flag. */
  SKEP_AGENT_ENROLMENT: z.optional(z.string()),
  /** File with the enrolment secret; `-` reads standard input. */
  SKEP_AGENT_ENROLMENT_FILE: z.optional(z.string()),
  /** [What the host allows](../start/connect.md#what-a-host-allows): `default`, which also reads services, or some of `reads`, `secrets`, `membership`, `nodes`, `recovery`, `spec`, `networks`, `swarm-secrets`, `probes`, `logs`, `disk`. Not in `default`: `services`, `services:privileged`, `services:engine`, `exec`, `update`, `volumes`. */
  SKEP_AGENT_ALLOW: z._default(z.string(), 'default'),
  /** More addresses of the host, such as behind NAT: `203.0.113.5,10.0.0.5/24`. */
  SKEP_AGENT_ADDRESSES: z._default(z.string(), ''),
  /** Network interfaces to report; default: all; `none`: only `SKEP_AGENT_ADDRESSES`. */
  SKEP_AGENT_INTERFACES: z._default(z.string(), ''),
  /** Hostname to report; default: the engine’s. */
  SKEP_AGENT_HOSTNAME: z.optional(z.string().check(z.minLength(1))),
  /** Value that changes with each boot, for hosts that share a kernel. */
  SKEP_AGENT_BOOT_ID: z.optional(z.string().check(z.minLength(1), z.maxLength(100))),
  /** Folder with the host’s `proc` and `sys`, for an agent in a container without the host network. */
  SKEP_AGENT_HOST_ROOT: z._default(z.string().check(z.minLength(1)), '/'),
  /** `yes`: allow `ws://` to other machines, which exposes join tokens. */
  SKEP_AGENT_PLAINTEXT: z._default(z.enum(['yes', 'no']), 'no'),
  /** For tests: where the agent fails on purpose. */
  SKEP_AGENT_FAILPOINTS: z.optional(z.string()),
  /** For tests: speed of the clock. */
  SKEP_CLOCK_SPEED: z.optional(z.string()),
  /** `trace`, `debug`, `info`, `warn`, `error` or `fatal`. */
  SKEP_AGENT_LOG_LEVEL: z._default(z.enum(['trace', 'debug', 'info', 'warn', 'error', 'fatal']), 'info'),
});

export const defaultStateFolder: string = z.parse(settingsShape.shape.SKEP_AGENT_STATE, undefined);

/** Settings of the server and of the installation, which can be in the same environment. */
const foreignSettings: readonly string[] = ['SKEP_AGENT_URL', 'SKEP_AGENT_SETTINGS'];

const envOnlySettings: ReadonlySet<string> = new Set(['SKEP_AGENT_ENROLMENT', 'SKEP_AGENT_FAILPOINTS']);
/** The options for `parseArgs`. A flag is named after its variable, without the SKEP_AGENT_ prefix. */
export const flagOptions: Readonly<Record<string, { readonly type: 'string' }>> = Object.fromEntries(
  Object.keys(settingsShape.shape)
    .filter((name) => name.startsWith('SKEP_AGENT_') && !envOnlySettings.has(name))
    .map((name) => [name.slice('SKEP_AGENT_'.length).toLowerCase().replaceAll('_', '-'), { type: 'string' }]),
);

/**
 * Reads flags (`--docker-socket x`), which take precedence, and environment variables
 * (`SKEP_AGENT_DOCKER_SOCKET=x`).
 *
 * @throws ConfigError
 */
export function readConfig({
  args,
  environment,
}: {
  args: readonly string[];
  environment: Readonly<Record<string, string | undefined>>;
}) {
  if (/(?:^|[\s,])(?:\*|modem)/.test(environment.DEBUG ?? '')) {
    throw new ConfigError('unset DEBUG; it prints every engine call, including join tokens');
  }
  const parsed = settingsShape.safeParse({ ...environment, ...readFlags(args) });
  if (!parsed.success) {
    throw new ConfigError(
      parsed.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`).join('; '),
    );
  }
  const settings = parsed.data;
  const allowed = splitList(settings.SKEP_AGENT_ALLOW);
  return {
    /** At least one server. They are tried in order. */
    servers: readServers(settings),
    stateFolder: settings.SKEP_AGENT_STATE,
    dockerSocket: settings.SKEP_AGENT_DOCKER_SOCKET.replace(/^unix:\/\//, ''),
    enrolment: isEnrolled(settings.SKEP_AGENT_STATE)
      ? undefined
      : readEnrolment(settings.SKEP_AGENT_ENROLMENT, settings.SKEP_AGENT_ENROLMENT_FILE),
    allow: new Set(allowed.flatMap(readAllowed)) as ReadonlySet<AllowedName>,
    /** Whether services may have privileged access to their hosts. */
    allowsPrivileged: allowed.some((name) => [privilegedGrant, engineControlGrant].includes(name)),
    /** Whether services may have access that controls the engine. */
    allowsEngine: allowed.includes(engineControlGrant),
    extraAddresses: splitList(settings.SKEP_AGENT_ADDRESSES).map(readAddress),
    /** Null means all interfaces. */
    interfaces: readInterfaces(splitList(settings.SKEP_AGENT_INTERFACES)),
    hostname: settings.SKEP_AGENT_HOSTNAME,
    bootId: settings.SKEP_AGENT_BOOT_ID,
    /** The folder that contains the host's `proc` and `sys`. */
    hostRoot: settings.SKEP_AGENT_HOST_ROOT,
    logLevel: settings.SKEP_AGENT_LOG_LEVEL,
    failpoints: settings.SKEP_AGENT_FAILPOINTS,
    clockSpeed: settings.SKEP_CLOCK_SPEED,
    /** SKEP_AGENT_ variables that are not settings, and are probably typos. */
    unknownSettings: Object.keys(environment).filter(
      (name) =>
        name.startsWith('SKEP_AGENT_') &&
        !Object.hasOwn(settingsShape.shape, name) &&
        !foreignSettings.includes(name),
    ),
  };
}

export type AgentConfig = ReturnType<typeof readConfig>;

function readInterfaces(names: readonly string[]): ReadonlySet<string> | null {
  if (names.length === 0) return null;
  return new Set(names.filter((name) => name !== 'none'));
}

function readFlags(args: readonly string[]): Record<string, string> {
  // Avoids loading Node's argument parser, which is a separate module.
  if (args.length === 0) return {};
  try {
    const { values } = parseArgs({ args: [...args], options: flagOptions, strict: true });
    return Object.fromEntries(
      Object.entries(values).flatMap(([name, value]) =>
        typeof value === 'string' ? [[`SKEP_AGENT_${name.toUpperCase().replaceAll('-', '_')}`, value]] : [],
      ),
    );
  } catch (error) {
    throw new ConfigError(getErrorMessage(error));
  }
}

function readServers(settings: z.infer<typeof settingsShape>): readonly ServerAddress[] {
  const addresses = splitList(settings.SKEP_AGENT_SERVER);
  if (addresses.length === 0)
    throw new ConfigError('SKEP_AGENT_SERVER: set it to the server’s URL, wss://…/agent');
  const ca = settings.SKEP_AGENT_CA_FILE ? readCa(settings.SKEP_AGENT_CA_FILE) : undefined;
  return addresses.map((text) => {
    const url = readServerUrl(text, settings.SKEP_AGENT_PLAINTEXT === 'yes');
    const isBound = url.startsWith('wss:') && settings.SKEP_AGENT_BINDING === 'required';
    // Without TLS there is nothing to bind to.
    return { url, binding: isBound ? 'tls-exporter' : 'none', ca };
  });
}

function readCa(file: string): string[] {
  let pem: string;
  try {
    pem = readFileSync(file, 'utf8');
  } catch (error) {
    throw new ConfigError(`SKEP_AGENT_CA_FILE: ${getErrorMessage(error)}`);
  }
  // Node ignores anything else without an error.
  if (!/-----BEGIN (?:TRUSTED )?CERTIFICATE-----/.test(pem))
    throw new ConfigError(
      `SKEP_AGENT_CA_FILE: ${file} has no PEM certificate. Convert a DER file with: openssl x509 -inform der -in ${quoteForShell(file)}`,
    );
  // The module is not imported, so that an agent without this setting starts without loading it.
  return [...process.getBuiltinModule('node:tls').rootCertificates, pem];
}

function readServerUrl(text: string, allowsPlaintext: boolean): string {
  if (/^ws\+unix:\/[^:]+:\/.*$/.test(text)) return text;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !['ws:', 'wss:'].includes(url.protocol)) {
    throw new ConfigError(
      'SKEP_AGENT_SERVER: must be a URL such as wss://…, ws://… or ws+unix:/path/to.sock:/agent',
    );
  }
  if (url.hash !== '' || url.username !== '' || url.password !== '') {
    throw new ConfigError('SKEP_AGENT_SERVER: remove the user, password and fragment from the URL');
  }
  if (url.protocol === 'ws:' && !isLoopbackHost(url.hostname) && !allowsPlaintext) {
    throw new ConfigError(
      'SKEP_AGENT_SERVER: use wss://, or SKEP_AGENT_PLAINTEXT=yes for ws:// to another machine',
    );
  }
  return withAgentPath(text) === text ? url.href : `${url.origin}/agent`;
}

/**
 * An enrolled agent no longer needs the secret, whose file may be gone. A corrupt state folder counts as
 * enrolled, so that it is not enrolled again.
 */
function isEnrolled(stateFolder: string): boolean {
  try {
    return readMembership(stateFolder) !== undefined;
  } catch {
    return true;
  }
}

function readEnrolment(value: string | undefined, file: string | undefined): Enrolment | undefined {
  const text = value ?? (file === undefined ? undefined : readSecretFile(file));
  if (text === undefined || text.trim() === '') return undefined;
  const match = /^(skep_enr_[^.]+\.[^.]+)\.([A-Za-z0-9_-]{43})$/.exec(text.trim());
  if (match?.[1] === undefined || match[2] === undefined) {
    throw new ConfigError('SKEP_AGENT_ENROLMENT: not an enrolment secret (skep_enr_….….…)');
  }
  return { secret: match[1], pin: match[2] };
}

function readSecretFile(file: string): string {
  try {
    return file === '-' ? promptLine('Enrolment secret: ') : readFileSync(file, 'utf8');
  } catch (error) {
    throw new ConfigError(`SKEP_AGENT_ENROLMENT_FILE: ${getErrorMessage(error)}`);
  }
}

// Reads byte by byte, so that no input after the line is consumed.
function promptLine(question: string): string {
  if (process.getBuiltinModule('node:tty').isatty(0)) process.stderr.write(question);
  const byte = Buffer.alloc(1);
  let line = '';
  while (readSync(0, byte) === 1 && byte[0] !== 0x0a) line += byte.toString('latin1');
  return line;
}

function readAllowed(name: string): readonly AllowedName[] {
  if (name === 'default')
    // The service reads are not in the `reads` group, because an agent restricted to that group must not gain
    // permissions through an update.
    return [
      ...[...allowGroups].flatMap(([group, names]) => (groupsOffByDefault.has(group) ? [] : names)),
      ...serviceReadCommands,
    ];
  if ([privilegedGrant, engineControlGrant].includes(name)) return privilegedGroups.flatMap(readAllowed);
  const names = allowGroups.get(name) ?? allowedNames.filter((command) => command === name);
  if (names.length > 0) return names;
  throw new ConfigError(
    `SKEP_AGENT_ALLOW: unknown command or group '${name}'; use ${['default', ...allowGroups.keys(), privilegedGrant, engineControlGrant, ...allowedNames].join(', ')}`,
  );
}

function readAddress(text: string): HostAddress {
  const [address = '', length] = text.split('/');
  const family = isIP(address);
  const maxPrefixLength = family === 4 ? 32 : 128;
  const prefixLength = length === undefined ? maxPrefixLength : Number(length);
  if (family === 0 || !Number.isInteger(prefixLength) || prefixLength < 0 || prefixLength > maxPrefixLength) {
    throw new ConfigError(`SKEP_AGENT_ADDRESSES: '${text}' is not an IP address or CIDR`);
  }
  return { interface: 'configured', address, prefixLength };
}

function splitList(text: string): string[] {
  return text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');
}
