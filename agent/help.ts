// The output of --help and --version.
import type { flagOptions } from './config.ts';

const flagDescriptions: Readonly<Record<keyof typeof flagOptions, string>> = {
  server: 'URL of the server: wss://skep.example:4000/agent (required)',
  state: 'folder for the key and the journal (default /var/lib/skep-agent)',
  'docker-socket': 'socket of the Docker Engine (default /var/run/docker.sock)',
  'enrolment-file': 'file with the enrolment secret, for the first start; - reads it from standard input',
  allow: 'what the agent may do (default: default); default,services also changes services',
  addresses: 'more addresses of this host, such as behind NAT: 203.0.113.5,10.0.0.5/24',
  interfaces: 'network interfaces to report (default: all); none: only --addresses',
  hostname: 'name to report (default: that of the engine)',
  'boot-id': 'value that changes with each boot, for hosts that share a kernel',
  'host-root': 'folder with the host’s proc and sys, for an agent in a container (default /)',
  plaintext: 'yes: allow ws:// to another machine, which exposes join tokens (default no)',
  binding: 'none: a proxy terminates TLS, and its certificate is trusted here (default required)',
  'ca-file': 'PEM file with the CA of that proxy, if it is not a public one',
  'log-level': 'trace, debug, info, warn, error or fatal (default info)',
};

const formatHelp = (): string => {
  const rows = Object.entries(flagDescriptions).map(([flag, text]) => `  --${flag.padEnd(16)} ${text}`);
  return `Connects the Docker Engine of this host to a Skep server, and runs until SIGTERM.

  skep-agent --server URL [--FLAG VALUE …]
  skep-agent leave [--deadline 60s] [--state FOLDER]
  skep-agent --version | --help

${rows.join('\n')}

Each flag is also an environment variable: --docker-socket is SKEP_AGENT_DOCKER_SOCKET. The flag wins.
SKEP_AGENT_ENROLMENT can hold the enrolment secret itself.

"leave" takes an ephemeral host out of its cluster until its next boot. Its tasks get until the deadline to move.
`;
};

/** Returns the text to print before exiting with 0, or null if the agent should start. */
export function getHelpOrVersion(args: readonly string[], version: string): string | null {
  if (args[0] === 'leave' && args.includes('--help')) return formatHelp();
  if (args.length !== 1) return null;
  if (args[0] === '--version') return `skep-agent ${version}\n`;
  return args[0] === '--help' ? formatHelp() : null;
}
