// Decides what the installer writes, from its options and from what is already installed.
import { isIPv6 } from 'node:net';
import { isLoopbackHost } from '../../shared/loopback.ts';
import { defaultPort, removeIpv6Brackets } from '../config/config.ts';
import { type CertificateFiles, certificateCopies, formatDropIn, parseCertificateFiles } from './drop-in.ts';
import { type Environment, parseEnvironmentFile } from './environment.ts';
import { type FileChange, planFile } from './managed-file.ts';
import { dropInPath, scheduledBackupFolder, settingsPath, systemdDataFolder, unitPath } from './paths.ts';
import type { UnitState } from './systemd.ts';

/** An option that is left out keeps its installed value. */
export type PlanOptions = {
  url?: URL;
  port?: number;
  tls?: 'self-signed' | 'proxy' | CertificateFiles;
};

/** A missing file is null. */
export type Installation = Pick<UnitState, 'environment' | 'overrides'> & {
  settings: string | null;
  unit: string | null;
  dropIn: string | null;
};

export type InstallPlan = {
  files: FileChange[];
  /** The server's variables before and after the installation. */
  previousEnvironment: Environment;
  environment: Environment;
  /** The files that the unit copies for the server. */
  certificate: CertificateFiles | null;
  /** The edits that the options need in a settings file that is kept, such as `set SKEP_PORT=443`. */
  pendingEdits: string[];
};

const copiedCertificateSettings = {
  SKEP_TLS_CERT: certificateCopies.cert,
  SKEP_TLS_KEY: certificateCopies.key,
};
/** Maps each setting that the options decide to its value when it is unset. */
const managedSettings: Readonly<Record<string, string | undefined>> = {
  SKEP_HOST: '127.0.0.1',
  SKEP_PORT: String(defaultPort),
  SKEP_TLS: 'no',
  SKEP_TLS_CERT: undefined,
  SKEP_TLS_KEY: undefined,
  SKEP_BEHIND_PROXY: 'no',
  SKEP_AGENT_URL: undefined,
  SKEP_CONSOLE_URL: undefined,
};

export const getPort = (url: URL): number => Number(url.port || 443);

const getListenAddress = ({ hostname }: URL): string => {
  const host = removeIpv6Brackets(hostname);
  if (isLoopbackHost(host)) return host === 'localhost' ? '127.0.0.1' : host;
  return isIPv6(host) ? '::' : '0.0.0.0';
};

const createTlsSettings = (tls: PlanOptions['tls'], current: Environment): Environment => {
  if (typeof tls === 'object') return copiedCertificateSettings;
  const { SKEP_TLS_CERT, SKEP_TLS_KEY } = current;
  return tls === undefined && SKEP_TLS_CERT && SKEP_TLS_KEY
    ? { SKEP_TLS_CERT, SKEP_TLS_KEY }
    : { SKEP_TLS: 'self-signed' };
};

/** @throws Error if an address is missing or does not fit a proxy. */
const createSettings = (options: PlanOptions, current: Environment): Environment => {
  const currentUrl = URL.parse(current.SKEP_CONSOLE_URL ?? '');
  const url = options.url ?? currentUrl;
  if (url === null)
    throw new Error(
      '--url is missing. Add the address of this server, such as --url https://skep.example.org:4000',
    );
  const wasBehindProxy = current.SKEP_BEHIND_PROXY === 'yes';
  const isBehindProxy = options.tls === undefined ? wasBehindProxy : options.tls === 'proxy';
  const keepsPort = isBehindProxy === wasBehindProxy && (isBehindProxy || url.port === currentUrl?.port);
  const currentPort = keepsPort ? Number(current.SKEP_PORT ?? defaultPort) : undefined;
  const port = options.port ?? currentPort ?? (isBehindProxy ? defaultPort : getPort(url));
  if (!isBehindProxy)
    return {
      SKEP_HOST: getListenAddress(url),
      SKEP_PORT: String(port),
      ...createTlsSettings(options.tls, current),
      SKEP_AGENT_URL: `wss://${url.host}/agent`,
      SKEP_CONSOLE_URL: url.origin,
    };
  if (port === getPort(url))
    throw new Error(
      `the proxy and the server cannot both use port ${port}. Set --url to the proxy’s address, such as https://${url.hostname}, or move the server with --port`,
    );
  return {
    SKEP_HOST: '127.0.0.1',
    SKEP_PORT: String(port),
    SKEP_BEHIND_PROXY: 'yes',
    SKEP_CONSOLE_URL: url.origin,
  };
};

const formatSettings = (settings: Environment): string =>
  Object.entries(settings)
    .map(([name, value]) => `${name}=${value}\n`)
    .join('');

/** Options that only repeat the installed address and kind of TLS need no edit, whatever else the user has set. */
const listPendingEdits = (options: PlanOptions, current: Environment): string[] => {
  const desired = createSettings(options, current);
  const installed = current.SKEP_CONSOLE_URL ? createSettings({}, current) : null;
  if (installed && formatSettings(installed) === formatSettings(desired)) return [];
  return Object.entries(managedSettings)
    .filter(([name, fallback]) => (desired[name] ?? fallback) !== (current[name] ?? fallback))
    .map(([name]) => (desired[name] === undefined ? `remove ${name}` : `set ${name}=${desired[name]}`));
};

/**
 * @param shippedUnit the text of this version's unit.
 * @throws Error with a message for the user.
 */
export const planInstallation = (
  options: PlanOptions,
  current: Installation,
  shippedUnit: string,
): InstallPlan => {
  const toEnvironment = (settings: string | null): Environment => ({
    SKEP_DATA_DIR: systemdDataFolder,
    SKEP_BACKUP_DIR: scheduledBackupFolder,
    ...current.environment,
    ...parseEnvironmentFile(settings ?? ''),
    ...current.overrides,
  });
  const previousEnvironment = toEnvironment(current.settings);
  const hasOptions = [options.url, options.port, options.tls].some((value) => value !== undefined);
  // An installation by hand may have no address, or no settings file, and an upgrade must not ask for one.
  const keepsSettings = !hasOptions && (current.settings !== null || current.unit !== null);
  const body = keepsSettings
    ? (current.settings ?? '').replace(/^#.*\n/, '')
    : formatSettings(createSettings(options, previousEnvironment));
  const settings = planFile(settingsPath, current.settings, body, 0o600);
  const environment = toEnvironment(settings.text);

  const usesCopies = environment.SKEP_TLS_CERT === copiedCertificateSettings.SKEP_TLS_CERT;
  const source = typeof options.tls === 'object' ? options.tls : parseCertificateFiles(current.dropIn);
  const certificate = usesCopies ? source : null;
  if (usesCopies && certificate === null)
    throw new Error(
      `${settingsPath} needs a certificate that this machine does not have yet. Add --cert and --key`,
    );
  const dropInBody = formatDropIn(environment, certificate);
  const dropIn = planFile(dropInPath, current.dropIn, dropInBody, 0o644);
  const requiredLines = dropInBody.match(/^(ExecStartPre|AmbientCapabilities)=.*/gm) ?? [];
  if (hasOptions && requiredLines.some((line) => !dropIn.text.includes(line)))
    throw new Error(
      `${dropInPath} was edited, and lacks what these options need. Move your edits to another file in its folder, and delete it`,
    );
  return {
    files: [settings, planFile(unitPath, current.unit, shippedUnit, 0o644), dropIn],
    previousEnvironment,
    environment,
    certificate,
    pendingEdits: hasOptions && settings.kind === 'keep' ? listPendingEdits(options, environment) : [],
  };
};
