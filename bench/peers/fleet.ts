// The agents of a fleet in one process of their own, told over HTTP what to do: /dial and /cut.
import { createServer } from 'node:http';
import { deserializeFleetHost, type SerializedFleetHost } from '../../test/support/fleet.ts';
import { listenAndPrintPort, readInput } from './begin.ts';
import { type AgentConnection, prepareAgent } from './cheap-agent.ts';

const { url, hosts } = await readInput<{ url: string; hosts: readonly SerializedFleetHost[] }>();
const fleet = hosts.map((host) => prepareAgent(url, deserializeFleetHost(host)));
let links: AgentConnection[] = [];

/** All at once. @returns how long until the last was attached, and until the last had reported. */
const dial = async (): Promise<{ attachedMs: number; readyMs: number }> => {
  const beganMs = performance.now();
  const heads = links.map((link) => link.head());
  links = fleet.map((dialHost, number) => dialHost(heads[number] ?? null));
  await Promise.all(links.map(({ ready }) => ready));
  const attachedAtMs = Math.max(...links.map((link) => link.attachedAtMs() ?? 0));
  return { attachedMs: attachedAtMs - beganMs, readyMs: performance.now() - beganMs };
};

const cut = (): void => {
  for (const link of links) link.cut();
};

listenAndPrintPort(
  createServer((request, response) => {
    const done = async (): Promise<unknown> => (request.url === '/dial' ? dial() : cut());
    done().then(
      (answer) => response.end(JSON.stringify(answer ?? null)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  }),
);
