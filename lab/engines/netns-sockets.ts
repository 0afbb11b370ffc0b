// Lets an ordinary local process, such as a test, listen in and connect to the lab's network without joining
// its namespace.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, Server } from 'node:net';

/** A loopback port that is forwarded into a lab. */
export interface ForwardedPort {
  /** The port at 127.0.0.1. */
  port: number;
  /** Closes the port and every connection through it. */
  close(): Promise<void>;
}

// A socket belongs to the network namespace in which it was created, not to the process that holds it. A
// child inside the namespace therefore creates the listening socket and passes it to the parent.
const listenScript = `
const server = require('node:net').createServer();
server.on('error', (error) => { console.error(error.message); process.exit(1); });
server.listen(Number(process.argv[2]), process.argv[1], () => process.send('listening', server));
`;

// For the opposite direction, the parent passes each accepted connection to a child, which proxies it from
// inside the namespace.
const connectScript = `
const { connect } = require('node:net');
process.on('disconnect', () => process.exit());
process.on('message', (_, incoming) => {
  if (!incoming) return;
  const outgoing = connect(Number(process.argv[2]), process.argv[1]);
  for (const [one, other] of [[incoming, outgoing], [outgoing, incoming]]) one.on('error', () => other.destroy());
  incoming.pipe(outgoing).pipe(incoming);
});
process.send('ready');
`;

function spawnInNetns(netns: string, script: string, address: string, port: number): ChildProcess {
  return spawn('nsenter', [`--net=${netns}`, process.execPath, '-e', script, address, String(port)], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
}

/**
 * Opens a listening socket at `address` inside a network namespace, for use with
 * `http.createServer().listen(socket)` in this process. Port 0 selects a free port, see `socket.address()`.
 * @throws Error if listening on the address fails.
 */
export async function listenInNetns(netns: string, address: string, port: number): Promise<Server> {
  const child = spawnInNetns(netns, listenScript, address, port);
  const exited = once(child, 'exit');
  const opened = new Promise<Server>((resolve, reject) => {
    child.once('message', (_, handle) => {
      if (handle instanceof Server) resolve(handle);
    });
    exited.then(
      () => reject(new Error(`No socket could be opened at ${address}:${port} in ${netns}`)),
      reject,
    );
  });
  const server = await opened;
  // The kernel would pass some of the connections to the child for as long as it runs.
  child.kill('SIGKILL');
  await exited;
  return server;
}

/**
 * Forwards a free port of 127.0.0.1 to `address:port` inside a network namespace, until it is closed or the
 * lab is removed.
 */
export async function forwardIntoNetns(netns: string, address: string, port: number): Promise<ForwardedPort> {
  const child = spawnInNetns(netns, connectScript, address, port);
  const exited = once(child, 'exit');
  await Promise.race([
    once(child, 'message'),
    exited.then(() =>
      Promise.reject(new Error(`${netns} cannot be entered: a lab has no network before its first host`)),
    ),
  ]);
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    // The child exits when its lab is removed, after which connections cannot be forwarded.
    if (child.connected) child.send('connection', socket);
    else socket.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const localAddress = server.address();
  if (localAddress === null || typeof localAddress === 'string') throw new Error('A TCP server has no port');
  return {
    port: localAddress.port,
    async close() {
      server.close();
      if (child.exitCode === null && child.signalCode === null) child.kill();
      await exited;
    },
  };
}
