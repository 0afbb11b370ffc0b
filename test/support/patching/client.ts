// An HTTP client that polls services from inside their overlay network, and the downtime that it observed.
import { uptime } from 'node:os';
import type { LabHost } from '../../../lab/host.ts';
import { docker } from '../docker.ts';
import { until } from '../until.ts';

export type Availability = {
  /** The time in which no task of the service answered. */
  downtimeSeconds: number;
  requests: number;
  /** Requests to the first address from DNS that got no response, even if another task then answered. */
  failedRequests: number;
  /** The same requests. `address` is empty if DNS returned none. */
  failures: { at: Date; address: string; error: string }[];
  /** The distinct response bodies, in order. */
  bodies: string[];
};

export type PollingClient = {
  /** Waits until every service has answered a request that started after this call. */
  waitForAnswers(): Promise<void>;
  /** Returns what the client has observed since its start, by service. */
  read(): Promise<Record<string, Availability>>;
  stop(): Promise<void>;
};

type Poll = {
  service: string;
  seconds: number;
  result: string;
  body: string;
  address: string;
  error: string;
};

/**
 * Each service has its own loop, so that one timeout does not hide another service's outage. A line has the service,
 * the start time, `ok`, `retried` or `down`, the body, and the first address that failed with its error.
 */
const pollScript = `
poll() {
  while :; do
    read started _ < /proc/uptime
    result=down attempt=ok body= failure=
    for address in $(nslookup -type=a "$1." 127.0.0.11 2> /dev/null | busybox awk '/^Address: / { print $2 }'); do
      if output=$(busybox timeout 2 wget -q -O - "http://$address:8080/" 2>&1); then result=$attempt body=$output; break; fi
      [ -n "$failure" ] || failure="$address $(echo $output)"
      attempt=retried
    done
    echo "$1 $started $result $body $failure"
    sleep 0.5
  done
}
for service; do poll "$service" & done
wait`;

const summarize = (polls: readonly Poll[]): Availability => ({
  downtimeSeconds: polls.reduce(
    (sum, { result, seconds }, index) =>
      result === 'down' ? sum + (polls[index + 1]?.seconds ?? seconds + 0.5) - seconds : sum,
    0,
  ),
  requests: polls.length,
  failedRequests: polls.filter(({ result }) => result !== 'ok').length,
  failures: polls
    .filter(({ result }) => result !== 'ok')
    // The lab's containers share this machine's uptime.
    .map(({ seconds, address, error }) => ({
      at: new Date(Date.now() - (uptime() - seconds) * 1_000),
      address,
      error,
    })),
  bodies: [...new Set(polls.filter(({ result }) => result !== 'down').map(({ body }) => body))],
});

/** Starts the client as a standalone container. The services must use DNS round robin and listen on port 8080. */
export const startPollingClient = async (
  host: LabHost,
  network: string,
  services: readonly string[],
): Promise<PollingClient> => {
  const command = ['sh', '-c', pollScript, 'poll', ...services];
  const id = (
    await docker(host, 'run', '--detach', '--init', '--network', network, 'bb:1', ...command)
  ).trim();
  const readPolls = async (): Promise<Poll[]> =>
    (await docker(host, 'logs', id))
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => {
        const [service = '', seconds = '', result = '', body = '', address = '', ...words] = line.split(' ');
        return { service, seconds: Number(seconds), result, body, address, error: words.join(' ') };
      });
  /** @returns the number of polls so far. */
  const waitForAnswers = async (): Promise<number> => {
    const start = (await readPolls()).length;
    return until(
      async () => {
        const polls = await readPolls();
        const hasAnswered = (name: string): boolean => {
          const recent = polls.slice(start).filter(({ service }) => service === name);
          return recent.length > 1 && recent.at(-1)?.result !== 'down';
        };
        const silent = services.filter((name) => !hasAnswered(name));
        if (silent.length > 0) throw new Error(`no answer from ${silent.join(', ')}`);
        return polls.length;
      },
      'all services answer',
      120_000,
    );
  };
  const firstPoll = await waitForAnswers();
  return {
    waitForAnswers: async () => void (await waitForAnswers()),
    read: async () => {
      const polls = (await readPolls()).slice(firstPoll);
      return Object.fromEntries(
        services.map((name) => [name, summarize(polls.filter(({ service }) => service === name))]),
      );
    },
    stop: async () => void (await docker(host, 'rm', '--force', id)),
  };
};
