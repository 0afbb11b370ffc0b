// Gives a cluster a git source that deploys nothing, for tests of what queries and subscriptions show.
import { expect } from 'vitest';
import type { Perform } from '../perform.ts';
import { startGitServer } from './http-server.ts';

/** The repository and the stack both get `name`. */
export const createManualSource = async (perform: Perform, cluster: string, name: string): Promise<void> => {
  const gitServer = await startGitServer();
  try {
    const origin = await gitServer.createRepository(name);
    await origin.commit({ 'stack.yml': 'services: {web: {image: bb:1}}' });
    await perform('addRepository', { cluster, name, url: origin.url, intervalSeconds: 86_400 });
    const stacks = [{ stack: name, paths: ['stack.yml'], manual: true }];
    const followed = await perform('followStack', { cluster, repository: name, stacks, deploy: false });
    expect(followed).toMatchObject({ state: 'SUCCEEDED' });
  } finally {
    await gitServer.close();
  }
};
