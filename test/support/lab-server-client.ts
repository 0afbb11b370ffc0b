// A client for a server that runs on a lab host with a self-signed certificate.
import { createRequester, type GraphQLRequester } from '../../lab/client.ts';
import type { LabHost } from '../../lab/engines/host.ts';
import type { Lab } from '../../lab/engines/lab.ts';
import { forwardIntoNetns } from '../../lab/engines/netns-sockets.ts';
import { createPerform, type Perform } from './perform.ts';
import { until } from './until.ts';

export type LabServerClient = {
  /** The console's URL for a local browser. */
  url: string;
  graphql: GraphQLRequester;
  perform: Perform;
  waitUntilReady(): Promise<unknown>;
  /**
   * Waits until the agent with that name has reported its engine.
   * @returns the host's id.
   */
  waitForHost(name: string): Promise<string>;
  close(): Promise<void>;
};

/** The clients share the environment variable that accepts the certificate. */
let openClients = 0;

/** Forwards a local port to the server on a host, and sends requests with an admin key. */
export const connectToLabServer = async (
  lab: Lab,
  host: Pick<LabHost, 'address'>,
  key: string,
): Promise<LabServerClient> => {
  // This process accepts the certificate, as a browser does after its warning.
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';
  openClients += 1;
  const forward = await forwardIntoNetns(lab.netns, host.address, 4000);
  const url = `https://127.0.0.1:${forward.port}/graphql`;
  const graphql = createRequester(() => url, key);
  return {
    url: `https://127.0.0.1:${forward.port}/`,
    graphql,
    perform: createPerform(url, key),
    waitUntilReady: () =>
      until(async () => (await graphql('{ eventCursor }')).eventCursor, 'the server answers'),
    waitForHost: (name) =>
      until(
        async () => {
          const { hosts } = await graphql('{ hosts { edges { node { id name engine { id } } } } }');
          return hosts.edges.find(
            ({ node }: { node: { name: string; engine: unknown } }) =>
              node.name === name && node.engine !== null,
          )?.node.id as string | undefined;
        },
        `the agent of ${name} has reported`,
        60_000,
      ),
    close: async () => {
      openClients -= 1;
      if (openClients === 0) delete process.env.NODE_TLS_REJECT_UNAUTHORIZED;
      await forward.close();
    },
  };
};

/**
 * Finds the admin key in the output of a first start.
 * @throws Error if there is none.
 */
export const findFirstAdminKey = (log: string): string => {
  const key = /skep_key_\w{8}_[\w-]{43}/.exec(log)?.[0];
  if (key === undefined) throw new Error('no first key was shown');
  return key;
};
