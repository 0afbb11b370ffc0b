// Runs every command that `skep problems` suggests on the reference swarm. A step that stops a service or leaves data
// behind must say so in its own text, because the user reads that before running it. The steps of warnings and
// refusals are checked for an owner, an operator and a team.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { connectToLabServer, findFirstAdminKey } from '../../support/lab-server-client.ts';
import {
  type Caller,
  collectSteps,
  expectStepsToRun,
  listAsks,
  listRiskyRequests,
  preview,
  type Request,
} from '../../support/next-step-checks.ts';
import { until } from '../../support/until.ts';
import {
  adoptWithCli,
  type Installation,
  runOnWorkstation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';

type Step = { text: string; command: string | null };
type Problem = { kind: string; nextStep: Step; alternativeStep: Step | null };

const servers = ['proxy_nginx', 'shop_app', 'shop_db', 'shop_writer', 'ops_monitor'];
const timeoutMs = 180_000;

describe.skipIf(engines.kind !== 'real')(`next steps on the reference swarm (${enginesLabel})`, () => {
  let installation: Installation;

  beforeAll(async () => {
    installation = await startInstallation();
    await adoptWithCli(installation);
  }, startTimeoutMs);
  afterAll(() => installation?.swarm.down());

  const waitForProblems = (...kinds: string[]): Promise<Problem[]> =>
    until(
      async () => {
        const problems: Problem[] = JSON.parse(
          (await installation.run('skep problems --format json || [ $? = 7 ]')).out,
        );
        return kinds.every((kind) => problems.some((problem) => problem.kind === kind)) ? problems : null;
      },
      `${kinds.join(' and ')} are listed`,
      timeoutMs,
    );

  const listNodes = async (): Promise<string[]> =>
    (await installation.run("docker node ls --format '{{.Hostname}}'")).out.trim().split('\n');

  /** The managers' view changes with the command, while a container may take ten more seconds to stop. */
  const listRunningTasks = async (): Promise<string[]> => {
    const format = "'{{.Name}} {{.ID}} {{.CurrentState}}'";
    const { out } = await installation.run(
      `docker service ps --filter desired-state=running --format ${format} ${servers.join(' ')}`,
    );
    return out.match(/^.*(?= Running)/gm) ?? [];
  };

  /** A detached update may stop its service only while a later step runs. */
  const announcedStops = new Set<string>();

  /** @param dataHost the host with the database's rows. */
  const runStep = async ({ text, command }: Step, dataHost: string): Promise<void> => {
    if (command === null) return;
    const [tasksBefore, nodesBefore] = await Promise.all([listRunningTasks(), listNodes()]);
    // Without --detach, an update that needs the lost node would wait for its deadline.
    const line = command
      .replace('NODE NODE', 'worker1 worker2')
      .replace('NEW_HOST', 'spare')
      .replace('skep service update', '$& --detach');
    console.log(`${text}: ${line}`);
    const { code, err } = await runOnWorkstation(installation.swarm, line);
    // A ping of the lost host fails, and so does a command that reports problems.
    if (!line.startsWith('ping ')) expect([0, 7], `${line}\n${err}`).toContain(code);
    const [tasksAfter, nodesAfter] = await Promise.all([listRunningTasks(), listNodes()]);
    for (const service of servers) {
      if (new RegExp(`${service} (stops|pauses)`).test(text)) announcedStops.add(service);
      const own = tasksBefore.filter((task) => task.startsWith(`${service}.`));
      if (own.length > 0 && !own.some((task) => tasksAfter.includes(task)))
        expect([...announcedStops], `${text}: ${line} stopped ${service}`).toContain(service);
    }
    if (nodesBefore.includes(dataHost) && !nodesAfter.includes(dataHost))
      expect(text, `${line} removed the node with the rows`).toMatch(
        new RegExp(`${dataHost} has data: .*shop_db`),
      );
  };

  const findDatabaseHost = async () => at(await installation.swarm.listContainers('shop_db'), 0).host;

  const connectCaller = async (key: string): Promise<Caller> => {
    const { swarm } = installation;
    const { graphql, perform, close } = await connectToLabServer(swarm.lab, swarm.lab, key);
    onTestFinished(close);
    return {
      cluster: 'production',
      query: graphql,
      perform,
      skep: (line) =>
        runOnWorkstation(
          swarm,
          `skep --key-file - ${line.replace('-c FILE', '-c stacks/shop/stack.yml')}`,
          key,
        ),
    };
  };

  /** Deploys the stack's own file with one change. */
  const toDeployment = (pattern: RegExp, replacement: string): Request => {
    const folder = join(installation.swarm.workstation.stacksFolder, 'shop');
    const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
    const content = read('stack.yml').replace(pattern, replacement);
    const attachments = ['app.env', 'app.conf', 'db-password.txt'].map((path) => ({
      path,
      content: read(path),
    }));
    return ['deployStack', { stack: 'shop', files: [{ name: 'stack.yml', content }], attachments }];
  };

  it.each([
    ['owner', null, /^skep maintenance roll/, []],
    ['operator', { role: 'OPERATOR' }, /^skep maintenance roll/, ['an admin', 'an owner']],
    [
      'team',
      { role: 'OPERATOR', stacks: ['shop'] },
      /^skep service pin shop_db/,
      ['an operator of the cluster'],
    ],
  ] as const)(
    'of warnings and refusals can be run by the %s, or say whom to ask',
    async (name, grant, expectedCommand, expectedAsks) => {
      const owner = await connectCaller(findFirstAdminKey(installation.server.stdout));
      const caller = grant
        ? await connectCaller((await owner.perform('createApiKey', { name, grants: [grant] })).payload.key)
        : owner;
      const { hostname: dbNode } = await findDatabaseHost();
      const steps = await collectSteps(caller, [
        ...listRiskyRequests({ dbNode, manager: 'manager', nodes: await listNodes() }),
        toDeployment(/(\n {2}db:.*?node\.role==)worker/s, '$1manager'),
      ]);
      expect(steps.map(({ command }) => command)).toContainEqual(expect.stringMatching(expectedCommand));
      await expectStepsToRun(steps, caller, owner);
      expect(listAsks(steps)).toEqual(expectedAsks);

      // A refusal for host access has a hint instead of steps.
      const { failure } = await preview(caller, toDeployment(/\/srv\/shop\/data/, '/srv/shop'));
      if (grant)
        expect(failure).toMatchObject({
          code: 'FORBIDDEN',
          hint: expect.stringMatching(/\b(ask|owner)\b.*skep /i),
        });
      else expect(failure?.code).not.toBe('FORBIDDEN');
    },
    2 * timeoutMs,
  );

  it(
    'leave the healthy swarm running, with all rows',
    async () => {
      const { hostname } = await findDatabaseHost();
      for (const { nextStep, alternativeStep } of await waitForProblems('SINGLE_MANAGER'))
        for (const step of [nextStep, alternativeStep]) if (step) await runStep(step, hostname);
      await installation.swarm.waitUntilReady();
      expect((await installation.swarm.checkRows()).lost).toEqual([]);
    },
    2 * timeoutMs,
  );

  it(
    'say what they stop or leave behind after the database’s node is lost',
    async () => {
      const host = await findDatabaseHost();
      // An earlier step has turned on full protection, so a lost host with data is replaced, not decommissioned.
      const spare = await installation.swarm.addHost('spare');
      await spare.exec(['sh', '-c', (await installation.run('skep host add --allow full')).out]);
      await host.powerOff();
      const problems = await waitForProblems('NODE_DOWN', 'DATA_LEFT_BEHIND');
      const steps = [
        ...problems.map(({ nextStep }) => nextStep),
        ...problems.flatMap(({ alternativeStep }) => alternativeStep ?? []),
      ];
      for (const step of steps) await runStep(step, host.hostname);
      expect(await listNodes()).not.toContain(host.hostname);
    },
    4 * timeoutMs,
  );
});
