// Plays seeded changes to a repository and to a swarm, and after each compares every followed stack with the oracle.
import { expect } from 'vitest';
import { callEngine } from '../../../lab/engines/engine-http.ts';
import { at } from '../at.ts';
import type { Random } from '../random.ts';
import { service } from '../stack-system.ts';
import { until } from '../until.ts';
import { type FollowFixture, toStackFile } from './follow-fixture.ts';
import { listEngineServices, listExpectedDifferences, readGitServices } from './sync-oracle.ts';

type Fields = Record<string, any>;
type Step = (stack: string) => Promise<unknown>;

const sourceFields = 'stack state headCommit { id } syncWarnings { code subjects { name } }';

const listReported = ({ syncWarnings }: Fields): string[] =>
  syncWarnings
    .flatMap(({ code, subjects }: Fields) => subjects.map(({ name }: Fields) => `${code} ${name}`))
    .sort();

/** @param rounds each has every kind of step once. */
export const playSyncModel = async (
  fixture: FollowFixture,
  random: Random,
  rounds: number,
): Promise<void> => {
  const { system, engine, perform, changeWithDocker } = fixture;
  const name = `seed${random.seed}`;
  const [plain, pruned, manual, witness] = [
    `${name}-plain`,
    `${name}-pruned`,
    `${name}-manual`,
    `${name}-witness`,
  ];
  const stacks = [plain, pruned, manual, witness];
  const counted = (release: string): Fields => service(release, { deploy: { replicas: 1 } });
  const initial = toStackFile({ web: counted('0'), db: service('0') });
  const repo = await fixture.addRepository(
    name,
    Object.fromEntries(stacks.map((stack) => [`${stack}.yml`, initial])),
  );
  await repo.follow({ [plain]: {}, [pruned]: { prune: true }, [manual]: { manual: true }, [witness]: {} });

  const log: string[] = [];
  let count = 0;
  const nextValue = (): string => String(++count);
  const readSources = async (): Promise<Fields[]> =>
    (await system.graphql(`{ gitSources(repository: "${name}") { ${sourceFields} } }`)).gitSources;
  const waitUntil = (check: () => Promise<void>): Promise<unknown> =>
    until(async () => (await check()) ?? true, `SKEP_TEST_SEED=${random.seed}, after: ${log.join('; ')}`);

  const checkStates = async (): Promise<void> => {
    const sources = await readSources();
    expect(sources).toHaveLength(stacks.length);
    const head = await repo.git('rev-parse', 'main');
    for (const source of sources) {
      const differences = await listExpectedDifferences(repo, engine, source.stack);
      const state = differences.length === 0 ? 'SYNCED' : 'OUT_OF_SYNC';
      expect(source).toMatchObject({ state, headCommit: { id: head } });
      // The warnings of a manual stack compare it with its last sync, and not with the commits that wait.
      if (source.stack !== manual) expect(listReported(source)).toEqual(differences);
    }
  };

  /** Skep has seen the step once it reports a later change, so a state that must stay is not checked too early. */
  const settle = async (): Promise<void> => {
    await changeWithDocker(`${witness}_web`, ({ Mode }) => {
      Mode.Replicated.Replicas = 1 - Mode.Replicated.Replicas;
    });
    await waitUntil(checkStates);
  };

  const expectNoneSynced = (code?: string): Promise<unknown> =>
    waitUntil(async () => {
      for (const { state, syncWarnings } of await readSources()) {
        expect(state).not.toBe('SYNCED');
        if (code) expect(syncWarnings.map((warning: Fields) => warning.code)).toContain(code);
      }
    });

  /** Each commit has a new value, so a stack never matches a commit by chance. */
  const commit =
    (change: (services: Record<string, Fields>) => void): Step =>
    async (stack) => {
      const services = await readGitServices(repo, stack);
      change(services);
      await repo.push({ [`${stack}.yml`]: toStackFile({ ...services, web: counted(nextValue()) }) });
    };
  const withService =
    (act: (service: Fields) => Promise<unknown>): Step =>
    async (stack) => {
      const services = await listEngineServices(engine, stack);
      if (services.length > 0) await act(random.pick(services));
    };
  const update = (change: (spec: Fields) => void): Step =>
    withService(({ Spec }) => changeWithDocker(Spec.Name, change));
  const remove = async ({ ID }: Fields): Promise<void> => {
    const response = await callEngine(fixture.host.socketPath, { method: 'DELETE', path: `/services/${ID}` });
    expect(response.status).toBe(200);
  };
  const release = commit(() => undefined);
  const changeEnvironment = update(({ TaskTemplate }) => {
    TaskTemplate.ContainerSpec.Env = [`V=${nextValue()}`];
  });
  const sync: Step = async (stack) =>
    expect(await repo.sync({ stacks: [stack] })).toMatchObject({ failure: null });
  const restoreGit = async (): Promise<void> => {
    repo.intercept(null);
    await repo.sendWebhook();
  };

  const steps: Record<string, Step> = {
    'commit a release': release,
    'commit a new service': commit((services) => {
      services[`added${nextValue()}`] = service('0');
    }),
    'commit the removal of a service': commit((services) => {
      delete services[Object.keys(services).findLast((key) => key !== 'web') ?? ''];
    }),
    'commit another file': () => repo.push({ 'README.md': nextValue() }),
    'docker service update --env': changeEnvironment,
    'docker service update --force': update(({ TaskTemplate }) => {
      TaskTemplate.ForceUpdate = (TaskTemplate.ForceUpdate ?? 0) + 1;
    }),
    'docker service scale': update(({ Mode }) => {
      Mode.Replicated.Replicas = random.below(3);
    }),
    'docker service create': withService(async ({ Spec }) => {
      const Name = `${Spec.Labels['com.docker.stack.namespace']}_manual${nextValue()}`;
      const TaskTemplate = { ...Spec.TaskTemplate, Placement: {} };
      expect(await engine.post('/services/create', { ...Spec, Name, TaskTemplate })).toMatchObject({
        status: 201,
      });
    }),
    'docker service rm': withService(remove),
    'docker stack rm': async (stack) => Promise.all((await listEngineServices(engine, stack)).map(remove)),
    'skep service pin': async (stack) => {
      await sync(stack);
      const hosts = Object.keys(await engine.nodes());
      expect(await perform('pinService', { service: `${stack}_web`, hosts })).toMatchObject({
        failure: null,
      });
    },
    'skep repo sync': sync,
    'a commit while git fails': async (stack) => {
      repo.intercept((_, response) => Boolean(response.writeHead(503).end()));
      await release(stack);
      await expectNoneSynced('FETCH_FAILED');
      await restoreGit();
    },
    'a change while the agent is away': async (stack) => {
      const { agent } = at(system.members, 0);
      await agent.stop();
      await changeEnvironment(stack);
      await expectNoneSynced('SERVICES_NOT_READ');
      await agent.start();
    },
    'a change and a restart while git does not answer': async (stack) => {
      const held: { destroy(): void }[] = [];
      await system.server.stop();
      await changeEnvironment(stack);
      repo.intercept((_, response) => held.push(response) > 0);
      await system.server.start();
      await waitUntil(async () => {
        const sources = await readSources();
        expect(sources.flatMap(({ syncWarnings }) => syncWarnings)).not.toContainEqual({
          code: 'SERVICES_NOT_READ',
          subjects: [],
        });
        expect(sources.map(({ state }) => state)).not.toContain('SYNCED');
      });
      await restoreGit();
      for (const response of held) response.destroy();
    },
  };

  await settle();
  for (let round = 0; round < rounds; round += 1)
    for (const remaining = Object.entries(steps); remaining.length > 0;) {
      const [title, step] = at(remaining.splice(random.below(remaining.length), 1), 0);
      const stack = random.pick([plain, pruned, manual]);
      log.push(`${title} (${stack})`);
      await step(stack);
      await settle();
    }
};
