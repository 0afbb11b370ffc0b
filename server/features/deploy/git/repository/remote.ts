// Runs the commands that connect to a git server, with the repository's credentials and a time limit.
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import type { Clock } from '../../../../../shared/clock.ts';
import { findProxy, ProxyError } from '../../../../../shared/proxy.ts';
import type { Log } from '../../../../platform/log.ts';
import { isLinkLocal } from '../../../../platform/outbound-url.ts';
import { FetchError, notInstalled, refMissing, toFetchError } from './fetch-error.ts';
import { createGitVersionCheck } from './git-version.ts';
import { getDefaultUsername } from './providers.ts';
import { runProgram } from './run-program.ts';
import { parseHostKey } from './ssh-keys.ts';
import { isCommitId, parseRepositoryUrl, type RepositoryUrl } from './url.ts';

export type Connection = {
  url: string;
  username: string | null;
  password: string | null;
  privateKey: string | null;
  hostKeys: readonly string[];
  caCertificate: string | null;
};
/** The hash function of a repository's ids. */
type ObjectFormat = 'sha1' | 'sha256';
export type Remote = ReturnType<typeof createRemote>;

/** A caller waits for these commands, so they get less time than a fetch. */
const maxCheckSeconds = 20;
const hostKeyAlias = 'repository';

/** The paths are relative to the private folder in which git runs. */
const sshCommand = [
  'ssh -F /dev/null -i deploy-key',
  'BatchMode=yes',
  'IdentitiesOnly=yes',
  'IdentityAgent=none',
  'StrictHostKeyChecking=yes',
  'UserKnownHostsFile=known-hosts',
  'GlobalKnownHostsFile=/dev/null',
  'UpdateHostKeys=no',
  'CheckHostIP=no',
  `HostKeyAlias=${hostKeyAlias}`,
  'ConnectTimeout=30',
  'ServerAliveInterval=30',
].join(' -o ');

const fetchConfig = [
  // Packs stay compressed, so the size of the cache is the size of the download.
  'fetch.unpackLimit=1',
  // Larger files are streamed instead of being held in memory.
  'core.bigFileThreshold=8m',
  'gc.auto=0',
  'maintenance.auto=false',
];

const toConfigArgs = (config: readonly string[]): string[] => config.flatMap((item) => ['-c', item]);

/** Other users of the machine can read the arguments of a process, but not its environment. */
const credentialHelper = `!f() { printf 'username=%s\\npassword=%s\\n' "$SKEP_USERNAME" "$SKEP_PASSWORD"; }; f`;

/** @throws FetchError */
export const checkAddresses = (host: string, addresses: readonly string[]): void => {
  if (addresses.some(isLinkLocal))
    throw new FetchError('UNREACHABLE', `${host} has a link-local address, where clouds serve credentials`);
};

/** A name that does not resolve is left to git, because a proxy may know it. */
const resolveHost = async (host: string, signal: AbortSignal): Promise<string[]> => {
  if (isIP(host) !== 0 || signal.aborted) return [];
  const found = await Promise.race([
    lookup(host, { all: true }).catch(() => []),
    once(signal, 'abort').then(() => []),
  ]);
  const addresses = found.map(({ address }) => address);
  checkAddresses(host, addresses);
  return addresses;
};

const findGitProxy = ({ href }: RepositoryUrl): URL | null => {
  try {
    return findProxy(new URL(href));
  } catch (error) {
    throw error instanceof ProxyError ? new FetchError('UNREACHABLE', error.message) : error;
  }
};

type GitSetup = {
  config: string[];
  env: NodeJS.ProcessEnv;
  files: Record<string, string>;
  secrets: string[];
};

const getSshSetup = ({ privateKey, hostKeys }: Connection): GitSetup => ({
  config: [],
  env: { GIT_SSH_COMMAND: sshCommand, GIT_SSH_VARIANT: 'ssh' },
  files: {
    'deploy-key': privateKey ?? '',
    'known-hosts': hostKeys.map((key) => `${hostKeyAlias} ${key}\n`).join(''),
  },
  secrets: [],
});

const getHttpSetup = (connection: Connection, url: RepositoryUrl, addresses: readonly string[]): GitSetup => {
  const { password, caCertificate } = connection;
  const username = connection.username ?? getDefaultUsername(url.host, password ?? '');
  const proxy = findGitProxy(url);
  const pinned = addresses.map((address) => (isIP(address) === 6 ? `[${address}]` : address)).join(',');
  return {
    config: [
      'http.followRedirects=false',
      'http.proxyAuthMethod=basic',
      // This ends a fetch that outlives a killed server.
      'http.lowSpeedLimit=1',
      'http.lowSpeedTime=600',
      ...(pinned ? [`http.curloptResolve=${url.host}:${url.port}:${pinned}`] : []),
      ...(password === null ? [] : [`credential.helper=${credentialHelper}`]),
      ...(caCertificate === null ? [] : ['http.sslCAInfo=ca.pem']),
    ],
    env: {
      ...(password !== null && { SKEP_USERNAME: username, SKEP_PASSWORD: password }),
      // Without a port, curl would use 1080.
      ...(proxy && {
        all_proxy: proxy.port
          ? proxy.href
          : proxy.href.replace(/\/$/, proxy.protocol === 'http:' ? ':80' : ':443'),
      }),
    },
    files: caCertificate === null ? {} : { 'ca.pem': caCertificate },
    secrets: [
      ...(password === null ? [] : [password, Buffer.from(`${username}:${password}`).toString('base64')]),
      proxy?.password ?? '',
    ],
  };
};

/** @param folder holds a private folder for each running command, with the key that ssh reads only from a file. */
export const createRemote = ({
  folder,
  timeoutSeconds,
  clock,
  log,
}: {
  folder: string;
  timeoutSeconds: number;
  clock: Clock;
  log: Log;
}) => {
  const checkGitVersion = createGitVersionCheck(log);
  const runLimited = async <Result>(
    seconds: number,
    signal: AbortSignal,
    work: (cwd: string, signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> => {
    const limited = new AbortController();
    const onAbort = (): void => limited.abort(signal.reason);
    signal.throwIfAborted();
    signal.addEventListener('abort', onAbort, { once: true });
    const cancelTimeout = clock.after(clock.workTimeoutMs(seconds * 1_000, seconds * 1_000), () =>
      limited.abort(new FetchError('TIMEOUT', `the git server did not finish within ${seconds} s`)),
    );
    let cwd: string | null = null;
    try {
      await mkdir(folder, { recursive: true, mode: 0o700 });
      cwd = await mkdtemp(join(folder, 'run-'));
      return await work(cwd, limited.signal);
    } finally {
      cancelTimeout();
      signal.removeEventListener('abort', onAbort);
      if (cwd !== null) await rm(cwd, { recursive: true, force: true });
    }
  };

  const runGit = (
    connection: Connection,
    args: string[],
    ref: string,
    seconds: number,
    signal: AbortSignal,
  ) =>
    runLimited(seconds, signal, async (cwd, limited) => {
      const url = parseRepositoryUrl(connection.url);
      const addresses = await resolveHost(url.host, limited);
      if (url.protocol === 'https' && addresses.length > 0) await checkGitVersion({ cwd, signal: limited });
      const { config, env, files, secrets } =
        url.protocol === 'ssh' ? getSshSetup(connection) : getHttpSetup(connection, url, addresses);
      for (const [name, content] of Object.entries(files))
        await writeFile(join(cwd, name), content, { mode: 0o600 });
      const result = await runProgram('git', [...toConfigArgs(config), ...args], {
        cwd,
        signal: limited,
        // GIT_DIR keeps git from using the settings of a checkout that contains the data folder.
        env: { ...env, GIT_DIR: cwd, GIT_ALLOW_PROTOCOL: url.protocol, GIT_TERMINAL_PROMPT: '0' },
      });
      limited.throwIfAborted();
      if (result.outcome !== 'succeeded') throw toFetchError(result, ref, secrets);
      return result.stdout.toString();
    });

  const checkSeconds = Math.min(timeoutSeconds, maxCheckSeconds);
  /** Each function throws a FetchError, or the reason of its signal. */
  return {
    /** Fetches the newest commit of `ref`, without its history, also after a force push. */
    fetch: async (
      connection: Connection,
      { gitDir, ref, localRef }: { gitDir: string; ref: string; localRef: string },
      signal: AbortSignal,
    ): Promise<void> => {
      const args = [
        ...['--git-dir', gitDir, ...toConfigArgs(fetchConfig)],
        ...['fetch', '--quiet', '--depth=1', '--no-tags', '--no-recurse-submodules'],
        ...['--', connection.url, `+${ref}:${localRef}`],
      ];
      await runGit(connection, args, ref, timeoutSeconds, signal);
    },
    /** Checks that the ref can be read, without fetching it. */
    check: async (connection: Connection, ref: string, signal: AbortSignal): Promise<void> => {
      const refs = await runGit(
        connection,
        ['ls-remote', '--', connection.url, ref],
        ref,
        checkSeconds,
        signal,
      );
      if (!refs.includes(`\t${ref}\n`)) throw refMissing(ref);
    },
    /** Reads the format from the length of an id. A commit id is not listed itself, so any other one is used. */
    readObjectFormat: async (
      connection: Connection,
      ref: string,
      signal: AbortSignal,
    ): Promise<ObjectFormat> => {
      const patterns = isCommitId(ref) ? ['HEAD', 'refs/heads/*', 'refs/tags/*'] : [ref];
      const args = ['ls-remote', '--', connection.url, ...patterns];
      const refs = await runGit(connection, args, ref, timeoutSeconds, signal);
      if (refs === '') throw refMissing(ref);
      return refs.indexOf('\t') === 64 ? 'sha256' : 'sha1';
    },
    /** Returns the keys of all types that an SSH server presents. They are not verified. */
    scanHostKeys: ({ host, port }: RepositoryUrl, signal: AbortSignal): Promise<string[]> =>
      runLimited(checkSeconds, signal, async (cwd, limited) => {
        await resolveHost(host, limited);
        const args = ['-T', '10', '-t', 'ed25519,ecdsa,rsa', '-p', String(port), '--', host];
        const { outcome, stdout } = await runProgram('ssh-keyscan', args, { cwd, signal: limited });
        limited.throwIfAborted();
        if (outcome === 'notInstalled') throw notInstalled('ssh');
        const keys = String(stdout)
          .split('\n')
          .flatMap((line) => parseHostKey(line) ?? []);
        if (keys.length === 0)
          throw new FetchError('UNREACHABLE', `no SSH server responds on port ${port} of ${host}`);
        return [...new Set(keys)].sort();
      }),
  };
};
