// The real agents of many simulated machines. An HTTP request starts them all, and is answered when they run.
import { createServer } from 'node:http';
import type { AgentHost } from '../../lab/processes.ts';
import { startInProcessAgent } from '../../test/support/in-process.ts';
import { listenAndPrintPort, readInput } from './startup.ts';

const { hosts, ...options } = await readInput<{
  dir: string;
  server: string;
  enrolment: string;
  hosts: AgentHost[];
}>();

listenAndPrintPort(
  createServer(async (_, response) => {
    await Promise.all(hosts.map((host) => startInProcessAgent({ ...options, host })));
    response.end();
  }),
);
