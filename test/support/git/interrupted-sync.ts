// A stack with a job and a one-time service, whose runs show whether an interrupted sync did anything twice.
import { expect } from 'vitest';
import { job, service } from '../stack-system.ts';
import { type FollowFixture, toStackFile } from './follow-fixture.ts';

export const toReleaseFile = (release: string): string =>
  toStackFile({
    job: job('exit 0', { environment: { V: release } }),
    migrate: job('exit 0', {
      environment: { V: release },
      deploy: { labels: { 'skep.kind': 'once' }, restart_policy: { condition: 'none' } },
    }),
    web: service(release),
  });

/** Checks with the engine that the last release runs, and that each release ran its jobs exactly once. */
export const expectEachRanOnce = async (
  { listTasks, listReleases }: Pick<FollowFixture, 'listTasks' | 'listReleases'>,
  stack: string,
  releases: readonly string[],
): Promise<void> => {
  expect(await listReleases(`${stack}_web`)).toEqual(releases.slice(-1));
  for (const name of ['job', 'migrate']) {
    const runs = (await listTasks(`${stack}_${name}`)).map(
      ({ Spec, Status }) => `${Spec.ContainerSpec.Env} ${Status.State}`,
    );
    expect(runs.sort(), name).toEqual(releases.map((release) => `V=${release} complete`));
  }
};
