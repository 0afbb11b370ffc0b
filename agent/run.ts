// The part of the agent that is loaded after it has started connecting: the logger and the agent itself.
import { type Agent, startAgent } from './agent.ts';
import type { AgentConfig } from './config.ts';
import { armFailpoints } from './failpoints.ts';
import type { PendingConnection } from './link/dial.ts';
import { createLog } from './log.ts';

/** Starts this process's agent. Rejects if `startAgent` does, or if a failpoint is unknown. */
export const runAgent = async ({
  config,
  version,
  dialled,
}: {
  config: AgentConfig;
  version: string;
  dialled: PendingConnection | undefined;
}): Promise<Agent> => {
  // The reader of the log can disappear. Without a listener, the error event would end the agent.
  process.stdout.on('error', () => {});
  const log = createLog({ level: config.logLevel });
  armFailpoints(config.failpoints, log);
  log.info(
    { version, servers: config.servers.map(({ url }) => url), allow: [...config.allow] },
    'agent starts',
  );
  for (const name of config.unknownSettings) log.warn(`${name} is not a setting and was ignored`);
  return startAgent({ config, version, log, dialled });
};
