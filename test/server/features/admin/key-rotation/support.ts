// Rotates the key of a test server, and replaces the key that its agents trust.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { AgentProcess } from '../../../../../lab/processes.ts';
import { prepareDatabaseEnv } from '../../../../../lab/test-database.ts';
import { runServerCommand, type ServerCommandResult } from '../../../../support/server-command.ts';

/** Runs a subcommand on the data of the server in `dir`. */
export const runOnData = async (
  dir: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<ServerCommandResult> =>
  runServerCommand(args, {
    env: { SKEP_DATA_DIR: join(dir, 'data'), ...(await prepareDatabaseEnv(dir)), ...env },
  });

export const rotateKey = async (dir: string): Promise<{ text: string; publicKey: string }> => {
  const { code, text } = await runOnData(dir, ['rotate-key']);
  expect(code, text).toBe(0);
  return { text, publicKey: /public key +(\S+)/.exec(text)?.[1] ?? '' };
};

export const readKeyFile = (dir: string): string => readFileSync(join(dir, 'data/server-key.pem'), 'utf8');

/** Does what the manual describes for an agent that the install command does not manage. */
export const trustKey = async (agent: AgentProcess, serverKey: string): Promise<void> => {
  await agent.stop();
  const file = join(agent.stateDir, 'membership.json');
  writeFileSync(file, JSON.stringify({ host: JSON.parse(readFileSync(file, 'utf8')).host, serverKey }));
  await agent.start();
};
