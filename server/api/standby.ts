// What a server answers while it waits for the lease: that it is well, not ready, and where the active server is.
import type { ServerResponse } from 'node:http';
import { refuseUpgrade } from '../access/socket-admission.ts';
import type { Config } from '../config/config.ts';
import { createFailingScript } from '../hosts/agents/install.ts';
import type { StandbyState } from '../platform/database/postgres/lease.ts';
import { Failure, toFailureInfo } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';
import type { Certificate } from './certificate.ts';
import { type Answer, type Listening, listen } from './listen.ts';

export type Standby = {
  /** Listens from the first call on. */
  waiting(state: StandbyState): void;
  /** Stops listening: the server itself takes the port. */
  end(): Promise<void>;
};

/** @param openTls reads the certificate. @param changed told when the server begins to wait. */
export const createStandby = ({
  config,
  openTls,
  changed,
  log,
}: {
  config: Config;
  openTls: () => Promise<Certificate | null>;
  changed: () => void;
  log: Log;
}): Standby => {
  let state: StandbyState = { activeUrl: null, publicKey: null, problem: null };
  let listening: Promise<Listening | null> | null = null;

  const hint = (): string =>
    state.activeUrl === null ? 'try again in a few seconds' : `the active server is ${state.activeUrl}`;
  const send = (response: ServerResponse, type: string, body: string): void => {
    response
      .writeHead(503, { 'content-type': type, 'cache-control': 'no-store', 'retry-after': '2' })
      .end(`${body}\n`);
  };
  const graphql: Answer = (_, response) => {
    const { message, ...extensions } = toFailureInfo(
      new Failure('STANDBY', 'this server is waiting to take over from the active one', hint()),
    );
    send(response, 'application/json', JSON.stringify({ errors: [{ message, extensions }] }));
  };
  const readyz: Answer = (_, response) => send(response, 'text/plain', `standby: ${state.problem ?? hint()}`);
  // The host line is not redirected: its pin and its enrolment secret are meant for the address that it names.
  const install: Answer = (_, response) => {
    // Behind one name, the status makes a load balancer try the other server.
    if (state.activeUrl === config.consoleUrl && state.activeUrl !== null) {
      send(response, 'text/plain', `standby: ${hint()}`);
      return;
    }
    const advice =
      state.activeUrl === null
        ? 'Run the line again in a few seconds.'
        : `The active server is ${state.activeUrl}. Print a new line with 'skep host add' and run that.`;
    response
      .writeHead(200, { 'content-type': 'application/octet-stream', 'cache-control': 'no-store' })
      .end(createFailingScript(`Nothing was installed, because this server is on standby. ${advice}`));
  };

  const start = async (): Promise<Listening | null> => {
    const refuse = (_: unknown, stream: Parameters<typeof refuseUpgrade>[0]): void =>
      refuseUpgrade(stream, 503);
    try {
      return await listen({
        ...config,
        certificate: await openTls(),
        answers: new Map([
          ['/graphql', graphql],
          ['/readyz', readyz],
          ['/agent/install', install],
        ]),
        page: (request, response) => {
          // Both may be behind one name: it would lead here again.
          if (state.activeUrl === null || state.activeUrl === config.consoleUrl)
            send(response, 'text/plain', `standby: ${hint()}`);
          else response.writeHead(307, { location: `${state.activeUrl}${request.url ?? '/'}` }).end();
          return true;
        },
        upgrades: { '/agent': refuse, '/graphql': refuse },
        ready: async () => ({ isReady: false, problem: hint() }),
      });
    } catch (error) {
      log.error({ err: error }, 'the waiting server cannot listen');
      return null;
    }
  };

  return {
    waiting: (next) => {
      const isNews = (['problem', 'reason', 'activeUrl'] as const).some((name) => next[name] !== state[name]);
      if (listening === null || isNews) {
        if (next.problem === null) log.info({ active: next.activeUrl }, 'standby: another server is active');
        else log.warn({ reason: next.reason }, `standby: ${next.problem}`);
      }
      state = next;
      if (listening === null) {
        changed();
        listening = start();
      }
    },
    end: async () => {
      const open = await listening;
      listening = null;
      await open?.close();
    },
  };
};
