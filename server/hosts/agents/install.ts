// Serves the downloads of the install command: the install script, the agent, and Node for hosts that lack
// it.

import { createHash } from 'node:crypto';
import { createReadStream, existsSync, readFileSync, statSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { fileURLToPath } from 'node:url';
import { computePin } from '../../../shared/certificate-pin.ts';
import { quoteForShell, sh } from '../../../shared/shell-quote.ts';
import { createEndpoint, type Endpoint } from '../../platform/endpoint.ts';
import type { Log } from '../../platform/log.ts';
import { toAllowVariables } from './allow-input.ts';
import { isFromCa } from './line-trust.ts';
import { computeKeyPin, type ServerIdentity } from './server-identity.ts';

export type AgentInstall = ReturnType<typeof createAgentInstall>;

/** The running Node binary. This path works even if the installed one was replaced after the start. */
const runningNode = '/proc/self/exe';
/** The values of `process.arch` for which hosts can get the server's own Node. */
const sharedArchitectures: readonly string[] = ['x64', 'arm64'];
/** With curl's growing pauses, the line waits about four minutes for a server that is starting. */
const retryOptions = '--retry 8 --retry-connrefused';
/** Limits concurrent downloads of Node, which is 100 MB and needs no authentication. The script retries. */
const maxNodeDownloads = 20;
/** A client that reads nothing for this long is disconnected. */
const idleTimeoutMs = 60_000;

const readFirstExisting = (...paths: readonly string[]): Buffer => {
  const found = paths.map((path) => fileURLToPath(new URL(path, import.meta.url))).find(existsSync);
  if (found === undefined) throw new Error(`${paths[0]} is missing beside the server; build it again`);
  return readFileSync(found);
};

/** Returns null if this Node may need shared libraries that a host lacks, as distribution builds do. */
const hashNodeBinary = async (): Promise<string | null> => {
  const isSelfContained = Object.entries(process.config.variables).every(
    ([name, value]) => !name.startsWith('node_shared') || String(value) !== 'true',
  );
  if (!isSelfContained || !sharedArchitectures.includes(process.arch) || !existsSync(runningNode))
    return null;
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(runningNode)) hash.update(chunk);
  return hash.digest('hex');
};

/** Returns the platform of the running Node as packages/install/node.sh names it. */
const getNodePlatform = (): string => {
  const usesMusl =
    existsSync('/proc/self/maps') && readFileSync('/proc/self/maps', 'utf8').includes('/ld-musl-');
  return `linux-${process.arch}${usesMusl ? '-musl' : ''}`;
};

const shellQuote = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** A script that prints the message and fails. curl does not show the body of an error response, so it is sent with 200. */
export const createFailingScript = (message: string): string =>
  `printf 'skep: %s\\n' ${shellQuote(message)} >&2\nexit 1\n`;

/**
 * @param agentUrl the URL that agents connect to. The downloads are under it.
 * @param agentUrls the addresses of all servers, if they are configured.
 * @param getCertificate returns the server's TLS certificate, or null if it has none.
 * @param behindProxy a proxy presents another certificate, which curl must verify and which agents cannot
 * bind their proof to.
 * @param nodeMirror replaces https://nodejs.org/dist for hosts that cannot run the server's Node.
 * @param nodeChecksums the entries of SHASUMS256.txt that hosts use instead of downloading that file.
 */
export const createAgentInstall = ({
  agentUrl,
  agentUrls,
  getCertificate,
  identity,
  behindProxy,
  nodeMirror,
  nodeChecksums,
  log,
}: {
  agentUrl: () => string;
  agentUrls: readonly string[];
  getCertificate: () => { cert: string } | null;
  identity: ServerIdentity;
  behindProxy: boolean;
  nodeMirror: string | null;
  nodeChecksums: readonly string[] | null;
  log: Log;
}) => {
  const installUrl = (): string => `${agentUrl().replace(/^ws/, 'http').replace(/\/$/, '')}/install`;
  const tlsPin = (): string | null => {
    const certificate = behindProxy ? null : getCertificate();
    return certificate && computePin(certificate.cert);
  };

  // Read on the first request and cached, because a build that is replaced later would not match its hash.
  let agent: { bytes: Buffer; sha256: string } | null = null;
  const readAgent = (): { bytes: Buffer; sha256: string } => {
    if (agent === null) {
      const bytes = readFirstExisting('./agent.cjs', '../../../dist/agent.cjs');
      agent = { bytes, sha256: createHash('sha256').update(bytes).digest('hex') };
    }
    return agent;
  };
  let nodeHash: Promise<string | null> | null = null;
  const nodePlatform = getNodePlatform();
  let activeNodeDownloads = 0;

  const buildScript = async (): Promise<string> => {
    nodeHash ??= hashNodeBinary();
    const settings = {
      // This server comes first: it is the active one, and the script expects its result in the first line.
      agent_urls: [...new Set([agentUrl(), ...agentUrls])].join(),
      install_url: installUrl(),
      tls_pin: tlsPin() ?? '',
      identity_pin: identity.pin,
      identity_key: identity.publicKey,
      retired_pins: identity.retiredKeys.map(({ publicKey }) => computeKeyPin(publicKey)).join(),
      binding: behindProxy ? 'none' : 'required',
      agent_sha256: readAgent().sha256,
      node_sha256: (await nodeHash) ?? '',
      node_platform: nodePlatform,
      node_mirror: nodeMirror ?? '',
      node_checksums: nodeChecksums?.join('\n') ?? '',
    };
    const lines = Object.entries(settings).map(([name, value]) => `${name}=${shellQuote(value)}\n`);
    const unit = readFirstExisting(
      './skep-agent.service',
      '../../../packages/systemd/skep-agent.service',
    ).toString();
    const text = ['node.sh', 'agent.sh']
      .map((name) => readFirstExisting(`./install-${name}`, `../../../packages/install/${name}`).toString())
      .join('');
    // The braces make a download that is truncated at any byte a syntax error, so nothing may precede them.
    return `{\n${lines.join('')}unit=${shellQuote(unit)}\n${text}exit\n}\n`;
  };

  const sendNode = async (response: ServerResponse): Promise<void> => {
    nodeHash ??= hashNodeBinary();
    if ((await nodeHash) === null) {
      response
        .writeHead(404)
        .end('install Node.js 20.19, or 22.3 or newer: https://nodejs.org/en/download\n');
      return;
    }
    if (activeNodeDownloads >= maxNodeDownloads) {
      response.writeHead(503, { 'retry-after': '5' }).end();
      return;
    }
    activeNodeDownloads += 1;
    response.once('close', () => {
      activeNodeDownloads -= 1;
    });
    response.writeHead(200, { 'content-length': statSync(runningNode).size });
    const file = createReadStream(runningNode).pipe(response);
    file.once('error', () => response.destroy());
  };

  const createDownload = (send: (response: ServerResponse) => Promise<void>): Endpoint =>
    createEndpoint({ description: 'the download of an agent', log }, (_, response) => {
      response.setHeader('content-type', 'application/octet-stream');
      response.setTimeout(idleTimeoutMs, () => response.destroy());
      return send(response);
    });

  return {
    /**
     * Builds the command to run on a host.
     * @param allow a preset, permissions to add, or both.
     * @param isJoining makes the line wait for its join, and lets it outlast a certificate from a CA, whose renewal may
     * change the pin.
     */
    buildCommand: (secret: string, allow: readonly string[], isJoining = false): string => {
      const pin = tlsPin();
      const curl = pin === null ? 'curl -fsS' : sh`curl -fsSk --pinnedpubkey ${pin}`;
      const url = quoteForShell(installUrl());
      const pinned = `${curl} ${retryOptions} ${url}`;
      const certificate = getCertificate();
      const isRenewable = isJoining && pin !== null && certificate !== null && isFromCa(certificate.cert);
      const download = isRenewable ? `${pinned} || curl -fsS ${url}` : pinned;
      const variables = [
        ...toAllowVariables(allow),
        ...(isJoining ? ['SKEP_JOIN=yes'] : []),
        sh`SKEP_ENROL=${secret}`,
      ];
      // sh succeeds on empty input, which it gets from a failed curl, a redirect or an empty response. The script exits
      // before the appended `exit 1`, and `|| true` keeps a shell with `set -e` from skipping the echo.
      return `(${download} || true; echo exit 1) | ${variables.join(' ')} sh`;
    },
    /** Returns the hex SHA-256 of the agent program that hosts install. */
    getAgentHash: (): string => readAgent().sha256,
    /** The download endpoints, by path. */
    endpoints: new Map([
      ['/agent/install', createDownload(async (response) => void response.end(await buildScript()))],
      ['/agent/install/agent.cjs', createDownload(async (response) => void response.end(readAgent().bytes))],
      ['/agent/install/node', createDownload(sendNode)],
    ]),
  };
};
