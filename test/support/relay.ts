// A TCP relay between a browser and the server, whose connections a test can cut.
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export type Relay = {
  port: number;
  /** Destroys all connections and refuses new ones until `heal`. */
  cut(): void;
  heal(): void;
  /**
   * Stops the traffic on open connections until `thaw`, without closing them. New connections work normally.
   */
  freeze(): void;
  /** Like `freeze`, but also for new connections, as if the server's machine were gone. */
  silence(): void;
  thaw(): void;
  close(): Promise<void>;
};

/** @param serverPort the server's port on loopback. */
export const startRelay = async (serverPort: number): Promise<Relay> => {
  const sockets = new Set<Socket>();
  const resumeCallbacks = new Set<() => void>();
  const pipes = new Set<readonly [Socket, Socket]>();
  let isCut = false;
  let isSilent = false;
  const server = createServer((client) => {
    if (isCut) {
      client.destroy();
      return;
    }
    const upstream = connect(serverPort, '127.0.0.1');
    for (const [socket, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      sockets.add(socket);
      socket
        .on('error', () => undefined)
        .on('close', () => {
          sockets.delete(socket);
          other.destroy();
        });
    }
    if (isSilent) resumeCallbacks.add(() => client.pipe(upstream).pipe(client));
    else client.pipe(upstream).pipe(client);
    const pipe = [client, upstream] as const;
    pipes.add(pipe);
    client.on('close', () => pipes.delete(pipe));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const cut = (): void => {
    isCut = true;
    for (const socket of sockets) socket.destroy();
  };
  const freeze = (): void => {
    for (const [client, upstream] of pipes) {
      client.unpipe(upstream).pause();
      upstream.unpipe(client).pause();
      resumeCallbacks.add(() => client.pipe(upstream).pipe(client));
    }
  };
  return {
    port: (server.address() as AddressInfo).port,
    cut,
    heal: () => {
      isCut = false;
    },
    freeze,
    silence: () => {
      isSilent = true;
      freeze();
    },
    thaw: () => {
      isSilent = false;
      for (const resume of resumeCallbacks) resume();
      resumeCallbacks.clear();
    },
    close: async () => {
      cut();
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
};
