// Measures a commit to one of 100 followed stacks, compared with `git pull` and `docker stack deploy` of that stack.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { getLabFolder } from '../../lab/engines/lab.ts';
import { at } from '../../test/support/at.ts';
import { callDocker } from '../../test/support/docker.ts';
import { startGitServer } from '../../test/support/git/http-server.ts';
import { gitEnvironment } from '../../test/support/git/repository.ts';
import { waitForOperation } from '../../test/support/operations.ts';
import { createPerform } from '../../test/support/perform.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, Sample } from '../measure.ts';
import { startOtherCaller } from '../other-caller.ts';
import { runAlternating } from '../rounds.ts';
import { startThreeEngines } from '../three-engines.ts';

const dockerPath = join(getLabFolder(), 'roots/20.10/usr/bin/docker');
const run = promisify(execFile);

/** The services have no tasks and share a network, so that the engines stay idle. */
const createStackFile = (release: number): string => {
  const service = { image: 'bb:1', environment: { RELEASE: String(release) }, deploy: { replicas: 0 } };
  return JSON.stringify({
    version: '3.8',
    services: { web: service, worker: { ...service, environment: {} } },
    networks: { default: { external: true, name: 'shared' } },
  });
};
const getPath = (stack: string): string => `apps/${stack}/stack.yml`;

export const gitSync: Measure = {
  maxRounds: 6,
  rows: [
    {
      id: 'gitSync',
      what: 'From a webhook to the engine’s write, for 1 of 100 stacks; reference: `git pull` and `docker stack deploy`',
      unit: 'ms',
      compare: 'ours',
      goal: 2_000,
    },
    {
      id: 'gitSyncWait',
      what: 'Longest wait of another caller while 100 stacks are followed and synced; reference: CPU in one wait',
      unit: 'ms',
      compare: 'ours',
      goal: 200,
    },
  ],
  run: async (context) => {
    const { system } = await startThreeEngines(context);
    if (!existsSync(dockerPath)) throw new Error(`the docker client is missing: ${dockerPath}`);
    const manager = at(system.members, 0).host;
    const { url, adminKey } = system.server;
    const perform = createPerform(url, adminKey);
    const stacks = Array.from({ length: context.short ? 3 : 100 }, (_, index) => `app${index}`);
    const gitServer = await context.manage(startGitServer, (started) => started.close());
    const origin = await gitServer.createRepository('infra');
    const firstCommit = await origin.commit(
      Object.fromEntries([...stacks, 'docker'].map((stack) => [getPath(stack), createStackFile(0)])),
    );
    await perform('createNetwork', { name: 'shared' });
    const { payload } = await perform('addRepository', {
      name: 'infra',
      url: origin.url,
      intervalSeconds: 86_400,
    });
    const sendWebhook = async (): Promise<void> => {
      const headers = { 'x-gitlab-token': payload.webhookSecret };
      const { status } = await fetch(new URL(`/hooks/git/${payload.repository.id}`, url), {
        method: 'POST',
        headers,
      });
      if (status !== 202) throw new Error(`the webhook got ${status}`);
    };
    const measureLongestWait = await startOtherCaller(context, { url, adminKey, pid: system.server.pid() });
    const followWait = await measureLongestWait(async () => {
      const approvals = [{ kind: 'NETWORK', name: 'shared' }];
      const inputs = stacks.map((stack) => ({
        stack,
        paths: [getPath(stack)],
        resolveImage: 'NEVER',
        approvals,
      }));
      const { id } = await perform('followStack', { repository: 'infra', stacks: inputs, waitSeconds: 120 });
      const { state, failure } = await waitForOperation(system.graphql, id, 600_000);
      if (state !== 'SUCCEEDED') throw new Error(`followStack is ${state}: ${failure?.message}`);
    });

    const checkout = join(system.dir, 'checkout');
    await run('git', ['clone', '--quiet', origin.url, checkout], { env: gitEnvironment });
    const deployWithDocker = async (): Promise<void> => {
      await run('git', ['-C', checkout, 'pull', '--quiet', '--ff-only'], { env: gitEnvironment });
      const args = [
        'stack',
        'deploy',
        '--resolve-image',
        'never',
        '-c',
        join(checkout, getPath('docker')),
        'docker',
      ];
      await run(dockerPath, args, {
        env: { DOCKER_CONFIG: system.dir, DOCKER_HOST: `unix://${manager.socketPath}` },
      });
    };
    await deployWithDocker();

    let release = 0;
    /** The engine's own timestamp ends the measurement, because both sides do more after their write. */
    const timeRelease = async (
      stack: string,
      deploy: (commit: string) => Promise<unknown>,
    ): Promise<number> => {
      release += 1;
      const commit = await origin.commit({ [getPath(stack)]: createStackFile(release) });
      const startedAtMs = Date.now();
      await deploy(commit);
      const service = await callDocker<{ Spec: object; UpdatedAt: string }>(
        manager,
        'GET',
        `/services/${stack}_web`,
      );
      if (!JSON.stringify(service.Spec).includes(`"RELEASE=${release}"`))
        throw new Error(`${stack} lacks release ${release}`);
      return Date.parse(service.UpdatedAt) - startedAtMs;
    };
    const waits: Sample[] = [];
    const deployWithSkep = (): Promise<number> => {
      const stack = at(stacks, release % stacks.length);
      return timeRelease(stack, async (commit) => {
        const query = `{ gitSources(stack: "${stack}") { state runningCommit { id } } }`;
        const wait = await measureLongestWait(async () => {
          await sendWebhook();
          await until(
            async () => (await system.graphql(query)).gitSources[0].runningCommit?.id === commit,
            'the commit runs',
          );
        });
        waits.push(wait);
      });
    };
    const samples = await runAlternating(context.rounds, {
      ours: deployWithSkep,
      reference: () => timeRelease('docker', deployWithDocker),
    });
    const { gitSources } = await system.graphql('{ gitSources { runningCommit { id } } }');
    const redeployed = gitSources.filter(
      ({ runningCommit }: { runningCommit: { id: string } }) => runningCommit.id !== firstCommit,
    );
    if (redeployed.length > context.rounds) throw new Error('unchanged stacks were deployed');
    context.log(
      `longest wait: ${followWait.ours.toFixed()} ms while following, ${Math.max(...waits.map(({ ours }) => ours)).toFixed()} ms during a sync`,
    );
    return {
      gitSync: samples,
      gitSyncWait: [[followWait, ...waits].reduce((a, b) => (a.ours > b.ours ? a : b))],
    };
  },
};
