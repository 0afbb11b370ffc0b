// What one line on a host downloads: the script that installs the agent, the agent, and Node for a host without it.
import { createHash } from 'node:crypto';
import { createReadStream, existsSync, readFileSync, statSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { fileURLToPath } from 'node:url';
import { computePin } from '../../../shared/certificate-pin.ts';
import { createEndpoint, type Endpoint } from '../../platform/endpoint.ts';
import type { Log } from '../../platform/log.ts';
import type { ServerIdentity } from './server-identity.ts';

export type AgentInstall = ReturnType<typeof createAgentInstall>;

/** This server's Node as a file, also when the installed one was replaced since the start. */
const runningNode = '/proc/self/exe';
/** By `process.arch`, as `uname -m` has them. */
const machines: Partial<Record<string, string>> = { x64: 'x86_64', arm64: 'aarch64' };
/** Downloads of Node at a time: it has 100 MB, and whoever reaches the server may ask. The script retries. */
const maxNodes = 20;
/** A reader that takes nothing for so long is left. */
const idleMs = 60_000;

const read = (...paths: readonly string[]): Buffer => {
  const found = paths.map((path) => fileURLToPath(new URL(path, import.meta.url))).find(existsSync);
  if (found === undefined) throw new Error(`${paths[0]} is missing beside the server; build it again`);
  return readFileSync(found);
};

/** Null: this Node may need libraries that a host does not have, as those of distributions do. */
const hashOfNode = async (): Promise<string | null> => {
  const isSelfContained = Object.entries(process.config.variables).every(
    ([name, value]) => !name.startsWith('node_shared') || String(value) === 'false',
  );
  if (!isSelfContained || !(process.arch in machines) || !existsSync(runningNode)) return null;
  const hash = createHash('sha256');
  for await (const part of createReadStream(runningNode)) hash.update(part);
  return hash.digest('hex');
};

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** Quotes a URL only where a shell would interpret it, as zsh does the brackets of an IPv6 address. */
const quoteUrl = (url: string): string => (/^[\w:/.-]+$/.test(url) ? url : quoted(url));

/** A script that prints the message and fails. curl does not show the body of an error response, so it is sent with 200. */
export const createFailingScript = (message: string): string =>
  `printf 'skep: %s\\n' ${quoted(message)} >&2\nexit 1\n`;

/**
 * @param agentUrl what agents dial; the downloads are below it.
 * @param agentUrls the addresses of all servers, if they are configured.
 * @param shown the certificate that the server shows; null: none.
 * @param behindProxy a proxy shows another one, which curl has to check, and agents cannot bind their proof to it.
 */
export const createAgentInstall = ({
  agentUrl,
  agentUrls,
  shown,
  identity,
  behindProxy,
  log,
}: {
  agentUrl: () => string;
  agentUrls: readonly string[];
  shown: () => { cert: string } | null;
  identity: ServerIdentity;
  behindProxy: boolean;
  log: Log;
}) => {
  const installUrl = (): string => `${agentUrl().replace(/^ws/, 'http').replace(/\/$/, '')}/install`;
  const tlsPin = (): string | null => {
    const certificate = behindProxy ? null : shown();
    return certificate && computePin(certificate.cert);
  };

  // Read when the first host asks, and kept: a build that is replaced meanwhile would not fit its hash.
  let agent: { bytes: Buffer; sha256: string } | null = null;
  const readAgent = (): { bytes: Buffer; sha256: string } => {
    if (agent === null) {
      const bytes = read('./agent.cjs', '../../../dist/agent.cjs');
      agent = { bytes, sha256: createHash('sha256').update(bytes).digest('hex') };
    }
    return agent;
  };
  let node: Promise<string | null> | null = null;
  let nodesSent = 0;

  const script = async (): Promise<string> => {
    node ??= hashOfNode();
    const settings = {
      // This server comes first: it is the active one, and the script expects its result in the first line.
      agent_urls: [...new Set([agentUrl(), ...agentUrls])].join(),
      install_url: installUrl(),
      tls_pin: tlsPin() ?? '',
      identity_pin: identity.pin,
      binding: behindProxy ? 'none' : 'required',
      agent_sha256: readAgent().sha256,
      node_sha256: (await node) ?? '',
      node_machine: machines[process.arch] ?? '',
    };
    const lines = Object.entries(settings).map(([name, value]) => `${name}=${quoted(value)}\n`);
    const unit = read('./skep-agent.service', '../../../packages/systemd/skep-agent.service').toString();
    const text = read('./install-agent.sh', '../../../packages/install/agent.sh').toString();
    // The braces make a download that is truncated at any byte a syntax error, so nothing may precede them.
    return `{\n${lines.join('')}unit=${quoted(unit)}\n${text}exit\n}\n`;
  };

  const sendNode = async (response: ServerResponse): Promise<void> => {
    node ??= hashOfNode();
    if ((await node) === null) {
      response.writeHead(404).end('install Node.js 20.19 or newer: https://nodejs.org/en/download\n');
      return;
    }
    if (nodesSent >= maxNodes) {
      response.writeHead(503, { 'retry-after': '5' }).end();
      return;
    }
    nodesSent += 1;
    response.once('close', () => {
      nodesSent -= 1;
    });
    response.writeHead(200, { 'content-length': statSync(runningNode).size });
    const file = createReadStream(runningNode).pipe(response);
    file.once('error', () => response.destroy());
  };

  const answer = (send: (response: ServerResponse) => Promise<void>): Endpoint =>
    createEndpoint({ description: 'the download of an agent', log }, (_, response) => {
      response.setHeader('content-type', 'application/octet-stream');
      response.setTimeout(idleMs, () => response.destroy());
      return send(response);
    });

  return {
    /** The line to run on a host. @param allow rights to add to those that the host has. */
    line: (secret: string, allow: readonly string[]): string => {
      const pin = tlsPin();
      const curl = pin === null ? 'curl -fsS' : `curl -fsSk --pinnedpubkey ${pin}`;
      const allowed = allow.length === 0 ? '' : `SKEP_ALLOW_ADD=${allow.join()} `;
      // sh succeeds on empty input, which it gets from a failed curl, a redirect or an empty response. The script exits
      // before the appended `exit 1`, and `|| true` keeps a shell with `set -e` from skipping the echo.
      return `(${curl} ${quoteUrl(installUrl())} || true; echo exit 1) | ${allowed}SKEP_ENROL=${secret} sh`;
    },
    /** SHA-256 of the agent that is installed, in hex. */
    program: (): string => readAgent().sha256,
    /** What is downloaded, by path. */
    answers: new Map([
      ['/agent/install', answer(async (response) => void response.end(await script()))],
      ['/agent/install/agent.cjs', answer(async (response) => void response.end(readAgent().bytes))],
      ['/agent/install/node', answer(sendNode)],
    ]),
  };
};
