// Serves requests while the server waits for the lease. It reports that it is healthy but not ready, and
// where the active server is.
import type { ServerResponse } from 'node:http';
import { refuseUpgrade } from '../access/socket-admission.ts';
import type { Config } from '../config/config.ts';
import { createFailingScript } from '../hosts/agents/install.ts';
import type { StandbyState } from '../platform/database/postgres/lease.ts';
import { Failure, toFailureInfo } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';
import type { Certificate } from './certificate.ts';
import { type HttpListener, listen, type RequestHandler } from './listen.ts';

export type Standby = {
  /** Updates the reported state. The first call starts listening. */
  update(state: StandbyState): void;
  /** Stops listening, so that the main server can take over the port. */
  close(): Promise<void>;
};

/**
 * @param openTls loads the certificate.
 * @param onStandby is called when the server starts waiting.
 */
export const createStandby = ({
  config,
  openTls,
  onStandby,
  log,
}: {
  config: Config;
  openTls: () => Promise<Certificate | null>;
  onStandby: () => void;
  log: Log;
}): Standby => {
  let state: StandbyState = { activeUrl: null, publicKey: null, problem: null };
  let listening: Promise<HttpListener | null> | null = null;

  const getHint = (): string =>
    state.activeUrl === null ? 'try again in a few seconds' : `the active server is ${state.activeUrl}`;
  const sendUnavailable = (response: ServerResponse, type: string, body: string): void => {
    response
      .writeHead(503, { 'content-type': type, 'cache-control': 'no-store', 'retry-after': '2' })
      .end(`${body}\n`);
  };
  const handleGraphql: RequestHandler = (_, response) => {
    const { message, ...extensions } = toFailureInfo(
      new Failure('STANDBY', 'this server is waiting to take over from the active one', getHint()),
    );
    sendUnavailable(response, 'application/json', JSON.stringify({ errors: [{ message, extensions }] }));
  };
  const handleReadyz: RequestHandler = (_, response) =>
    sendUnavailable(response, 'text/plain', `standby: ${state.problem ?? getHint()}`);
  // The install command is not redirected, because its pin and enrolment secret are meant for the address
  // that it contains.
  const handleInstall: RequestHandler = (_, response) => {
    // If both servers share one URL, status 503 makes a load balancer try the other server.
    if (state.activeUrl === config.consoleUrl && state.activeUrl !== null) {
      sendUnavailable(response, 'text/plain', `standby: ${getHint()}`);
      return;
    }
    const advice =
      state.activeUrl === null
        ? 'Run the install command again in a few seconds.'
        : `The active server is ${state.activeUrl}. Print a new install command with 'skep host add' and run that.`;
    response
      .writeHead(200, { 'content-type': 'application/octet-stream', 'cache-control': 'no-store' })
      .end(createFailingScript(`Nothing was installed, because this server is on standby. ${advice}`));
  };

  const start = async (): Promise<HttpListener | null> => {
    const rejectUpgrade = (_: unknown, stream: Parameters<typeof refuseUpgrade>[0]): void =>
      refuseUpgrade(stream, 503);
    try {
      return await listen({
        ...config,
        certificate: await openTls(),
        routes: new Map([
          ['/graphql', handleGraphql],
          ['/readyz', handleReadyz],
          ['/agent/install', handleInstall],
        ]),
        serveConsole: (request, response) => {
          // If both servers share one URL, a redirect would lead back here.
          if (state.activeUrl === null || state.activeUrl === config.consoleUrl)
            sendUnavailable(response, 'text/plain', `standby: ${getHint()}`);
          else response.writeHead(307, { location: `${state.activeUrl}${request.url ?? '/'}` }).end();
          return true;
        },
        upgrades: { '/agent': rejectUpgrade, '/graphql': rejectUpgrade },
        checkReadiness: async () => ({ isReady: false, problem: getHint() }),
      });
    } catch (error) {
      log.error({ err: error }, 'the waiting server cannot listen');
      return null;
    }
  };

  return {
    update: (next) => {
      const hasChanged = (['problem', 'reason', 'activeUrl'] as const).some(
        (name) => next[name] !== state[name],
      );
      if (listening === null || hasChanged) {
        if (next.problem === null) log.info({ active: next.activeUrl }, 'standby: another server is active');
        else log.warn({ reason: next.reason }, `standby: ${next.problem}`);
      }
      state = next;
      if (listening === null) {
        onStandby();
        listening = start();
      }
    },
    close: async () => {
      const listener = await listening;
      listening = null;
      await listener?.close();
    },
  };
};
