// Runs the user's command for one node. The node's names are only in the environment, because a machine chooses them.
import { spawn } from 'node:child_process';
import { usageError } from '../cli-error.ts';
import type { Report } from './report-command.ts';

export type StartedNode = NonNullable<Report['startedNode']>;

/** `code` is null if the command was killed or did not start. `text` is a clause after "the command". */
export type CommandResult = { code: number | null; text: string };

/** An empty command, as from an unset variable, would succeed for every node. */
export const assertCommandGiven = (command: string): void => {
  if (command.trim() === '') throw usageError('The command is empty.');
};

export const runCommand = (
  command: string,
  { nodeId, hostname, role, address }: StartedNode,
  { env, hasStdin, hasStdout }: { env: NodeJS.ProcessEnv; hasStdin: boolean; hasStdout: boolean },
): Promise<CommandResult> =>
  new Promise((resolve) => {
    spawn(command, {
      shell: true,
      stdio: [hasStdin ? 'inherit' : 'ignore', hasStdout ? 'inherit' : process.stderr, 'inherit'],
      env: {
        ...env,
        SKEP_NODE: hostname,
        SKEP_NODE_ID: nodeId,
        SKEP_NODE_ROLE: role.toLowerCase(),
        SKEP_NODE_ADDRESS: address ?? '',
      },
    })
      .once('error', ({ message }) => resolve({ code: null, text: `did not start (${message})` }))
      .once('exit', (code, signal) =>
        resolve({ code, text: code === null ? `was ended by ${signal}` : `exited with ${code}` }),
      );
  });
