// Serves the requests of `demo-power`, which switches a machine of the demo off and on.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { getErrorMessage } from '../shared/error-message.ts';
import type { DemoHost } from './system.ts';

/** @throws Error with a message for the user if the arguments are invalid. */
const switchPower = async (hosts: readonly DemoHost[], args: readonly string[]): Promise<string> => {
  const [state, name] = args;
  const host = hosts.find(({ machine }) => machine.hostname === name);
  if (!host || args.length !== 2 || (state !== 'off' && state !== 'on')) {
    const names = hosts.map(({ machine }) => machine.hostname).join(', ');
    throw new Error(`Usage: demo-power off|on HOST\nThe hosts are ${names}.`);
  }
  if (state === 'off') {
    await Promise.all([host.agent.stop(), host.machine.powerOff()]);
    return `${name} is off. Swarm notices that within about 20 seconds. To switch it on: demo-power on ${name}`;
  }
  await host.machine.start();
  await host.agent.start();
  return `${name} is on.`;
};

/**
 * Listens on a Unix socket, in a folder that only the user of the demo can write to.
 * @returns a function that closes the socket, after the current request has finished.
 */
export const servePowerRequests = async (
  socketPath: string,
  hosts: readonly DemoHost[],
): Promise<() => Promise<void>> => {
  // Requests run one at a time, so that a machine is not started while it stops.
  let queue: Promise<unknown> = Promise.resolve();
  const server = createServer((request, response) => {
    const args = new URLSearchParams(request.url?.split('?')[1]).getAll('arg');
    queue = queue
      .then(() => switchPower(hosts, args))
      .then(
        (message) => response.end(message),
        (error: unknown) => response.writeHead(400).end(getErrorMessage(error)),
      );
  });
  await once(server.listen(socketPath), 'listening');
  return async () => {
    server.close();
    await queue;
  };
};
