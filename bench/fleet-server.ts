// Starts the built server with a fleet of enrolled hosts, and a process that simulates their agents.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ServerProcess, startServer } from '../lab/processes.ts';
import { type SerializedFleetHost, seedFleet, serializeFleetHost } from '../test/support/fleet.ts';
import type { MeasureContext } from './measure.ts';
import { type Peer, startPeer } from './peer.ts';

/**
 * Sends a command to the fleet process.
 * @throws Error with the response text if the command fails.
 */
export const sendFleetCommand = async <Result = null>(
  { port }: Peer,
  command: 'dial' | 'cut' | 'usage-reports' | 'block',
): Promise<Result> => {
  const response = await fetch(`http://127.0.0.1:${port}/${command}`, { method: 'POST' });
  const text = await response.text();
  if (response.status !== 200) throw new Error(`${command}: ${text}`);
  return JSON.parse(text);
};

/** The fleet uses TCP, like real agents. No agent is connected yet when this returns. */
export const startFleetServer = async (
  context: MeasureContext,
  count: number,
): Promise<{ server: ServerProcess; fleet: Peer; hosts: readonly SerializedFleetHost[] }> => {
  const dir = await context.manage(
    async () => mkdtempSync(join(tmpdir(), 'skep-fleet-')),
    (path) => rmSync(path, { recursive: true, force: true }),
  );
  const server = await context.manage(
    () => startServer({ dir }),
    (started) => started.stop(),
  );
  await server.stop();
  const hosts = seedFleet(join(dir, 'data/skep.db'), count).map(serializeFleetHost);
  await server.start();
  const url = server.socketUrl.replace(/graphql$/, 'agent');
  return { server, hosts, fleet: await startPeer(context, 'fleet', { url, hosts }) };
};
