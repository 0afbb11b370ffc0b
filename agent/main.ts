// The agent's entry point. It reads the configuration and handles signals. It exits with 0 after SIGTERM, 2
// for an invalid configuration, and 1 otherwise.
import { en } from 'zod/locales';
import * as z from 'zod/mini';
import packageJson from '../package.json' with { type: 'json' };
import { getErrorMessage } from '../shared/error-message.ts';
import type { Agent } from './agent.ts';
import { type AgentConfig, ConfigError, readConfig } from './config.ts';
import { getHelpOrVersion } from './help.ts';
import { watchForShutdown } from './leave/watch-shutdown.ts';
import { dial, type PendingConnection } from './link/dial.ts';
import { readMembership } from './link/identity.ts';

const graceMs = 5000;
const maxLoadDelayMs = 100;
const { version } = packageJson;

// zod/mini has no error messages until a locale is set. JIT compilation pays off only for many more values
// than an agent validates.
z.config({ ...en(), jitless: true });

// Opens the connection early. `startAgent` checks that the state folder is valid and unlocked; until then,
// nothing is sent that the server would act on.
function dialEarly({
  servers: [server],
  stateFolder,
  enrolment,
}: AgentConfig): PendingConnection | undefined {
  try {
    const host = readMembership(stateFolder)?.host ?? '';
    const isUnknown = host === '' && enrolment === undefined;
    return isUnknown || server === undefined ? undefined : dial({ ...server, version, host });
  } catch {
    return undefined;
  }
}

async function leave(args: readonly string[]): Promise<never> {
  const { runLeaveCommand } = await import('./leave/leave-command.ts');
  const { hasLeft, message } = await runLeaveCommand(args, process.env);
  if (hasLeft) process.stdout.write(`${message}\n`);
  else process.stderr.write(`skep-agent: ${message}\n`);
  process.exit(hasLeft ? 0 : 1);
}

async function main(): Promise<void> {
  const usage = getHelpOrVersion(process.argv.slice(2), version);
  if (usage !== null) {
    process.stdout.write(usage);
    return;
  }
  let agent: Agent;
  try {
    if (process.argv[2] === 'leave') await leave(process.argv.slice(3));
    const config = readConfig({ args: process.argv.slice(2), environment: process.env });
    // Libraries read DEBUG when they are loaded, and would print join tokens and proxy passwords.
    delete process.env.DEBUG;
    const dialled = dialEarly(config);
    // The rest of the agent is loaded once the first frame is sent.
    const loadTimeout = new Promise((resolve) => setTimeout(resolve, maxLoadDelayMs).unref());
    await Promise.race([dialled?.helloSent, loadTimeout]);
    const { runAgent } = await import('./run.ts');
    agent = await runAgent({ config, version, dialled });
  } catch (error) {
    process.stderr.write(`skep-agent: ${getErrorMessage(error)}\n`);
    process.exit(error instanceof ConfigError ? 2 : 1);
  }
  let isStopping = false;
  const finishLeave = watchForShutdown(agent, process.env.RUNTIME_DIRECTORY);
  const stop = (): void => {
    if (isStopping) return;
    isStopping = true;
    finishLeave()
      .then(() => agent.stop(graceMs))
      .finally(() => process.exit(0));
  };
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
}

void main();
