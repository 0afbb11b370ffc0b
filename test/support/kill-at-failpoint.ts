// Runs an operation during which the server kills itself at a failpoint and is restarted.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { at } from './at.ts';
import { waitForAgents, waitForOperation } from './operations.ts';
import { createPerform } from './perform.ts';
import type { System } from './system.ts';
import { until } from './until.ts';

/**
 * Retries the start, because the exit of a killed process is noticed a moment after its connection closes.
 */
export const restartKilledServer = ({ server }: System): Promise<boolean> =>
  until(
    () =>
      server.start().then(
        () => true,
        () => false,
      ),
    'the server starts again',
  );

/**
 * @param env the server's environment: the same object that was passed to `startSystem`.
 * @param failpoint its name; the suffix `@2` selects the second hit.
 * @returns the operation once it has finished.
 */
export const runKilledAtFailpoint = async (
  system: System,
  env: NodeJS.ProcessEnv,
  failpoint: string,
  mutation: string,
  input: Record<string, unknown>,
  beforeRestart?: () => void,
): Promise<Record<string, any>> => {
  const [name, count = '1'] = failpoint.split('@');
  const file = join(system.dir, 'failpoints');
  // This is needed only once: afterwards the running server reads the file by itself.
  if (env.SKEP_FAILPOINTS === undefined) {
    await system.server.stop();
    env.SKEP_FAILPOINTS = `file:${file}`;
    await system.server.start();
  }
  await waitForAgents(system.graphql);
  writeFileSync(file, `${name}=kill@${count}`);
  const perform = createPerform(system.server.url, system.server.adminKey);
  await expect(perform(mutation, { waitSeconds: 60, ...input })).rejects.toThrow('fetch failed');
  rmSync(file);
  beforeRestart?.();
  await restartKilledServer(system);
  const { operations } = await system.graphql(
    `{ operations(filter: { action: "${mutation}" }, first: 1) { edges { node { id } } } }`,
  );
  return waitForOperation(system.graphql, at(operations.edges as any[], 0).node.id);
};
