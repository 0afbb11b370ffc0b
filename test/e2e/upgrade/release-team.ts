// The tests that a team keeps its grants, its approval and its followed stack after an upgrade.
import { expect, it } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import type { ServerProcess } from '../../../lab/processes.ts';
import { createPerform } from '../../support/perform.ts';
import { readReleaseInfo } from '../../support/releases.ts';

/** Declares the tests in the current suite, if the release had teams. */
export const testReleaseTeam = (name: string, getServer: () => ServerProcess): void => {
  const { adminKey, cluster, stack: otherStack, team } = readReleaseInfo(name);
  if (!team) return;
  const graphql = createRequester(() => getServer().url, adminKey);
  const asTeam = createRequester(() => getServer().url, team.key);

  it('applies each grant of a key to its own stacks', async () => {
    const { viewer, stackApprovals } = await asTeam(
      `{ viewer { grants { role stacks } } stackApprovals(cluster: "${cluster}") { stack kind name } }`,
    );
    expect(viewer.grants).toEqual([
      { role: 'OPERATOR', stacks: [team.stack, `${team.stack}-*`] },
      { role: 'VIEWER', stacks: null },
    ]);
    expect(stackApprovals).toEqual([{ stack: team.stack, kind: 'HOST_PATH', name: team.approvedPath }]);
    const perform = createPerform(getServer().url, team.key);
    const pause = { cluster, stack: team.stack, dryRun: true };
    expect(await perform('pauseStack', pause)).toMatchObject({ failure: null });
    expect(await perform('pauseStack', { ...pause, stack: otherStack?.name })).toMatchObject({
      failure: { code: 'FORBIDDEN' },
    });
  });

  it('still follows the repository, and accepts its webhook secret', async () => {
    const { gitSources, repositories } = await graphql(
      '{ gitSources { stack paths pause { by } runningCommit { id } } repositories { id variableNames } }',
    );
    expect(gitSources).toEqual([
      { stack: team.stack, paths: ['blog.yml'], pause: null, runningCommit: { id: team.commit } },
    ]);
    expect(repositories).toEqual([{ id: team.repository.id, variableNames: ['TOKEN'] }]);
    const response = await fetch(new URL(`/hooks/git/${team.repository.id}`, getServer().url), {
      method: 'POST',
      headers: { 'x-gitlab-token': team.repository.webhookSecret },
    });
    expect(response.status).toBe(202);
  });
};
