// Opens a connection to the server for a host, and creates the nonce that both proofs cover.
import { randomBytes } from 'node:crypto';
import type { Binding } from '../../protocol/messages.ts';
import { type Connection, connect } from './connection.ts';

/** A connection that is being opened. */
export interface PendingConnection {
  /** The host's id. It is empty during enrolment. */
  readonly host: string;
  readonly nonce: string;
  /** Rejects with ConnectionLostError. */
  readonly connection: Promise<Connection>;
  /** Resolves when the first frame is sent or the connection has failed. */
  readonly helloSent: Promise<void>;
}

/** Where a server is, and whether the proofs are bound to the TLS connection. */
export interface ServerAddress {
  readonly url: string;
  readonly binding: Binding;
  /** PEM certificates to trust instead of Node's, where the server's certificate is checked. */
  readonly ca?: string[] | undefined;
}

/** The server's address and the values for `hello`. */
export interface DialOptions extends ServerAddress {
  readonly version: string;
  readonly host: string;
}

/** Connects to the server, revealing only the host's id and the agent's version. */
export function dial({ url, binding, ca, version, host }: DialOptions): PendingConnection {
  const nonce = randomBytes(32).toString('base64url');
  const hello = { ...(host === '' ? {} : { agent: host }), nonce, version, binding };
  let onOpen: () => void = () => {};
  const isOpen = new Promise<void>((resolve) => {
    onOpen = () => setImmediate(resolve);
  });
  const connection = connect(url, hello, onOpen, ca);
  const isSettled = connection.then(
    () => {},
    () => {},
  );
  return { host, nonce, connection, helloSent: Promise.race([isOpen, isSettled]) };
}
