// Starts what a reader of the manual has after the installation: a server with a self-signed certificate.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Client, createClient } from 'graphql-ws';
import { onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import type { GraphQLRequester } from '../../lab/client.ts';
import { createManualShell, type ManualShell, prepare, withReplacements } from './manual-shell.ts';
import { securePost } from './secure-app.ts';
import { type System, startSystem } from './system.ts';
import { until } from './until.ts';

export type SecureManual = {
  /** Its `graphql` and `as` verify the certificate. */
  system: System;
  /** Has a context for the first admin, and `tls-certificate.pem`. It knows the server as `skep.example.org:4000`. */
  shell: ManualShell;
  /** Replaces the manual's address of the server with the real one. */
  localize(text: string): string;
  /** A WebSocket class that trusts the certificate, as Node's does with `NODE_EXTRA_CA_CERTS`. */
  webSocketImpl: unknown;
  /** Opens a WebSocket until the current test ends. */
  connect(key: string): Client;
};

const manualAddress = 'skep.example.org:4000';

/** Starts the simulated hosts `web-1`, `web-2` …, without a swarm. The caller stops the system. */
export const startSecureManual = async (hosts: number, { speed = 10 } = {}): Promise<SecureManual> => {
  const env: NodeJS.ProcessEnv = {};
  const engines = { kind: 'simulated', version: '28.5', speed } as const;
  const plain = await startSystem({ engines, prefix: 'web-', hosts, env });
  // startSystem enrols its hosts over plain HTTP, so TLS begins with a restart.
  await plain.server.stop();
  env.SKEP_TLS = 'self-signed';
  await plain.server.start();

  const { host } = new URL(plain.server.url);
  const ca = readFileSync(join(plain.dir, 'data/tls-certificate.pem'), 'utf8');
  const as =
    (key: string): GraphQLRequester =>
    async <T>(query: string, variables?: Record<string, unknown>) => {
      const { data, errors } = await securePost(`https://${host}/graphql`, ca, key, query, variables);
      if (errors) throw new Error(`${JSON.stringify(errors)} in ${query}`);
      return data as T;
    };
  const system = { ...plain, as, graphql: as(plain.server.adminKey) };
  const baseShell = withReplacements(createManualShell(system), { [manualAddress]: host });
  const shell: ManualShell = {
    ...baseShell,
    paste: (command) => baseShell.paste(`unset SKEP_KEY SKEP_SERVER\n${command}`),
  };
  shell.save('tls-certificate.pem', ca);
  await prepare(
    baseShell,
    `echo "$SKEP_KEY" | env -u SKEP_KEY -u SKEP_SERVER skep context create main --server https://${manualAddress} --pin tls-certificate.pem`,
  );
  await until(async () => {
    const { hosts: page } = await system.graphql('{ hosts { edges { node { status } } } }');
    return page.edges.every(({ node }: { node: { status: string } }) => node.status === 'CONNECTED');
  }, 'the agents have reconnected');

  const webSocketImpl = class extends WebSocket {
    constructor(address: string, protocol: string) {
      super(address, protocol, { ca });
    }
  };
  const connect = (key: string): Client => {
    const connectionParams = { authorization: `Bearer ${key}` };
    const client = createClient({ url: `wss://${host}/graphql`, webSocketImpl, connectionParams });
    onTestFinished(async () => void (await client.dispose()));
    return client;
  };
  return { system, shell, localize: (text) => text.replaceAll(manualAddress, host), webSocketImpl, connect };
};
