// A script that labels nodes through dockerode, one after the other. Each HTTP request to it runs the loop once, with
// the request's path as the label's value.
import { Agent, createServer } from 'node:http';
import Docker from 'dockerode';
import { setLabelWithDocker } from '../docker-label.ts';
import { listenAndPrintPort, readInput } from './startup.ts';

const { socketPath, nodeIds } = await readInput<{ socketPath: string; nodeIds: string[] }>();
// dockerode passes `agent` through, but its types do not declare it.
const options = { socketPath, agent: new Agent({ keepAlive: true }) };
const docker = new Docker(options);

listenAndPrintPort(
  createServer(async ({ url = '' }, response) => {
    for (const id of nodeIds) await setLabelWithDocker(docker, id, 'round', url.slice(1));
    response.end();
  }),
);
