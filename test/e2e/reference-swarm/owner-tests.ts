// The first tasks of an owner on the reference swarm, for the command line and the console. The engines judge each one.
import { expect, it } from 'vitest';
import { type ReferenceSwarm, stackNames } from '../../../lab/reference/swarm.ts';
import { addOneHostPin } from '../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { callDocker } from '../../support/docker.ts';
import { until } from '../../support/until.ts';

/** Each action resolves when Skep reports its success, and rejects if Skep refuses it. */
export type OwnerActions = {
  /** Adds the hosts, then adopts the swarm. @returns the report of the adoption. */
  adopt(): Promise<string>;
  /** The services that `adopt` pins, because it selects the protection level FULL. */
  pinnedServices?: readonly string[];
  /** Defines tests that run right after the adoption. */
  defineAdoptionTests?(): void;
  deploy(stack: string, tag: number): Promise<unknown>;
  restart(service: string): Promise<unknown>;
  rollBack(stack: string): Promise<unknown>;
  expectLogLine(stack: string, text: string): Promise<unknown>;
  typeInShell(service: string, line: string): Promise<unknown>;
};

/** One service of each stack. All three have access to their hosts. */
const services = ['proxy_nginx', 'shop_app', 'ops_monitor'];

/** Three rollouts share the machine with three browser windows and the engines of other tests. */
const rolloutOptions = { timeout: 400_000 };

type EngineService = { Spec: ServiceSpec };

export const defineOwnerTests = (getSwarm: () => ReferenceSwarm, owner: OwnerActions): void => {
  const listContainerIds = async (service?: string): Promise<string[]> =>
    (await getSwarm().listContainers(service)).map(({ id }) => id).sort();

  const countRuns = (): Record<string, number> => ({
    db: getSwarm().countRuns('shop_db'),
    migrate: getSwarm().countRuns('shop_migrate'),
    backup: getSwarm().countRuns('shop_backup'),
    cleanup: getSwarm().countRuns('ops_cleanup'),
  });

  const expectRelease = async (tag: number): Promise<void> => {
    const containers = await getSwarm().listContainers();
    expect(containers.map(({ service, image }) => `${service} ${image}`).sort()).toEqual([
      ...Array(3).fill(`ops_monitor busybox:${tag}`),
      `proxy_nginx nginx:${tag}`,
      ...Array(2).fill(`shop_app shop:${tag}`),
      'shop_db postgres:1',
      `shop_writer shop:${tag}`,
    ]);
    expect(await getSwarm().fetchPage()).toBe(`Hello from shop ${tag}, currency=EUR\n`);
  };

  it('adopts the swarm without restarting a task, or changing a service other than by its pin', async () => {
    const readState = async () => ({
      containers: await listContainerIds(),
      services: await callDocker<EngineService[]>(getSwarm().manager, 'GET', '/services'),
    });
    const before = await readState();
    const report = await owner.adopt();
    const after = await readState();
    const isPinned = ({ Spec }: EngineService): boolean =>
      owner.pinnedServices?.includes(Spec.Name ?? '') ?? false;
    expect(after.containers).toEqual(before.containers);
    expect(after.services.filter((service) => !isPinned(service))).toEqual(
      before.services.filter((service) => !isPinned(service)),
    );
    expect(after.services.filter(isPinned).map(({ Spec }) => Spec)).toEqual(
      before.services.filter(isPinned).map(({ Spec }) => addOneHostPin(Spec, true)),
    );
    expect(countRuns()).toEqual({ db: 1, migrate: 1, backup: 0, cleanup: 1 });
    for (const stack of stackNames) expect(report).toContain(stack);
    expect(report).not.toContain('skep host add');
  });

  owner.defineAdoptionTests?.();

  it('updates every stack', rolloutOptions, async () => {
    await Promise.all(stackNames.map((stack) => owner.deploy(stack, 2)));
    await expectRelease(2);
    expect(countRuns()).toEqual({ db: 1, migrate: 2, backup: 0, cleanup: 2 });
  });

  it('restarts a service of every stack', rolloutOptions, async () => {
    const replaced = (await Promise.all(services.map(listContainerIds))).flat();
    await Promise.all(services.map((service) => owner.restart(service)));
    expect((await listContainerIds()).filter((id) => replaced.includes(id))).toEqual([]);
    await expectRelease(2);
  });

  it(
    'rolls every stack back to what docker deployed, without running a one-shot',
    rolloutOptions,
    async () => {
      expect(await getSwarm().tickScheduler()).toBe('complete');
      await Promise.all(stackNames.map((stack) => owner.rollBack(stack)));
      await expectRelease(1);
      expect(countRuns()).toEqual({ db: 1, migrate: 2, backup: 1, cleanup: 3 });
      expect((await getSwarm().checkRows()).lost).toEqual([]);
    },
  );

  it('reads the logs of every stack', async () => {
    await owner.expectLogLine('proxy', '"GET / HTTP/1.1" 200');
    await owner.expectLogLine('shop', 'wrote row');
    await owner.expectLogLine('ops', 'removed old sessions');
  });

  it.each(services)('opens a shell in %s', async (service) => {
    await owner.typeInShell(service, 'touch /tmp/visited');
    const containers = await getSwarm().listContainers(service);
    await until(
      () =>
        Promise.any(
          containers.map(({ host, id }) => host.exec(['docker', 'exec', id, 'ls', '/tmp/visited'])),
        ),
      'a container has the file',
    );
  });
};
