// The healthy reference swarm raises nothing, and each broken service raises one problem and one message.
// SKEP_TEST_QUIET_MINUTES shortens the healthy time for debugging.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { stackNames } from '../../../lab/reference/swarm.ts';
import { type Receiver, startReceiver } from '../../server/features/monitoring/webhooks/receiver.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { readProblemHistory } from '../../support/problem-log.ts';
import { until } from '../../support/until.ts';
import {
  adoptWithCli,
  deployWithCli,
  type Installation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';

const quietMinutes = Number(process.env.SKEP_TEST_QUIET_MINUTES ?? 15);
const timeoutMs = 300_000;
/** A problem is sent after 30 seconds, so the absence of a message shows only later. */
const messageDueMs = 45_000;

/** Each fault is made with docker: the flags of `docker service update` that cause it, and those that repair it. */
const faults = [
  {
    service: 'proxy_nginx',
    fault: 'has lost its config',
    cause: '--config-rm proxy_nginx_conf',
    repair: '--config-add source=proxy_nginx_conf,target=/etc/nginx/nginx.conf',
  },
  {
    service: 'shop_app',
    fault: 'fails its health check',
    cause: '--health-cmd false',
    repair: "--health-cmd 'wget -q -O /dev/null http://127.0.0.1:8080/'",
  },
  {
    service: 'shop_writer',
    fault: 'has no image',
    cause: '--image 10.88.0.254:5000/shop:missing',
    repair: '--image 10.88.0.254:5000/shop:1',
  },
  { service: 'shop_migrate', fault: 'fails', cause: '--args false', repair: "--args 'shop migrate'" },
  {
    service: 'shop_backup',
    fault: 'fails',
    cause: '--replicas 1 --args false',
    repair: "--args 'shop backup'",
  },
  { service: 'ops_monitor', fault: 'crashes', cause: '--entrypoint false', repair: '--entrypoint env' },
  { service: 'ops_cleanup', fault: 'fails', cause: '--entrypoint false', repair: '--entrypoint env' },
  {
    service: 'shop_db',
    fault: 'fits no node',
    // The hostname keeps the repaired database with its volume.
    cause: `--constraint-add node.labels.disk==ssd --constraint-add node.hostname==$(docker service ps --format '{{.Node}}' shop_db)`,
    repair: '--constraint-rm node.labels.disk==ssd',
  },
];

const waitUntilTime = (time: number): Promise<unknown> =>
  until(() => Date.now() >= time, 'the time has passed', timeoutMs);

describe.skipIf(engines.kind !== 'real')(`alerts on the reference swarm (${enginesLabel})`, () => {
  let installation: Installation;
  let receiver: Receiver;

  beforeAll(async () => {
    installation = await startInstallation();
    await adoptWithCli(installation);
    receiver = await startReceiver(installation.swarm.lab.netns);
    await installation.run('skep notify create all --type json --url-file -', receiver.url);
  }, startTimeoutMs);
  afterAll(async () => {
    await receiver?.close();
    await installation?.swarm.down();
  });

  /** Returns every change of an error or warning so far, however briefly it was listed. */
  const readHistory = async () =>
    (await readProblemHistory(installation.swarm.workstation.home)).filter(
      ({ severity }) => severity !== 'NOTE',
    );

  /** The end of a problem is sent five minutes after its repair, which is during a later fault. */
  const listMessages = (): string[] =>
    receiver.received
      .filter(({ body }) => body.type !== 'problem.resolved')
      .map(({ body }) => `${body.type} ${body.data.problem.subject.name}`);

  it(
    `raises nothing in ${quietMinutes} minutes of deployments and scheduler ticks`,
    async () => {
      const { swarm } = installation;
      const endsAt = Date.now() + quietMinutes * 60_000;
      let rounds = 0;
      do {
        rounds += 1;
        await Promise.all(stackNames.map((stack) => deployWithCli(installation, stack, (rounds % 3) + 1)));
        // The pauses grow, so that the later rounds also outlast long grace periods.
        for (const pauseMs of [messageDueMs, (rounds - 1) * messageDueMs]) {
          expect(await swarm.tickScheduler()).toBe('complete');
          await waitUntilTime(Date.now() + Math.min(pauseMs, 4 * messageDueMs));
        }
        expect(await readHistory()).toEqual([]);
        expect(receiver.received).toEqual([]);
      } while (Date.now() < endsAt);
      expect(swarm.countRuns('shop_migrate')).toBe(1 + rounds);
      expect(swarm.countRuns('shop_backup')).toBe(2 * rounds);
      expect((await swarm.checkRows()).lost).toEqual([]);
    },
    quietMinutes * 60_000 + 2 * timeoutMs,
  );

  it.each(faults)(
    'raises one problem and one message when $service $fault',
    async ({ service, cause, repair }) => {
      const { run } = installation;
      const earlier = { changes: (await readHistory()).length, messages: listMessages().length };
      await run(`docker service update --detach ${cause} ${service}`);
      try {
        await until(() => listMessages().length > earlier.messages, 'a message arrives', timeoutMs);
        await waitUntilTime(Date.now() + messageDueMs);
        await expect(run('skep problems')).rejects.toThrow(new RegExp(`exit code 7.*${service}`, 's'));
      } finally {
        await run(`docker service update --detach ${repair} ${service}`);
      }
      await installation.swarm.waitUntilReady();
      await until(() => run('skep problems'), 'the problem has ended', 60_000);

      const changes = (await readHistory()).slice(earlier.changes);
      const started = changes.filter(({ change }) => change === 'ADDED').map(({ subject }) => subject.name);
      expect(started, JSON.stringify(changes, null, 1)).toEqual([service]);
      expect(listMessages().slice(earlier.messages)).toEqual([`problem.started ${service}`]);
    },
    3 * timeoutMs,
  );
});
