// From Engine 29.6 a task fails with the error of the pull itself, which differs between the two image stores.
import { expect, it } from 'vitest';
import type { ServiceRead } from '../../../../../server/swarm/services/read.ts';
import { lacksImage } from '../../../../../server/swarm/services/rollout/rollout-status.ts';
import { getTaskCause } from '../../../../../server/swarm/tasks/task-cause.ts';
import type { Task } from '../../../../../server/swarm/tasks/tasks.ts';

const image = 'reg.example/app:1';
const about = {
  cluster: 'c',
  node: 'w-1',
  service: 'web',
  memoryLimitBytes: null,
  endpoints: { networks: [], ports: [] },
  now: new Date(),
};
const rejectedTask = (error: string, id = 'a'): Task =>
  ({ id, slot: 1, image, state: 'REJECTED', desiredState: 'SHUTDOWN', error, createdAt: id }) as Task;
const failsEarly = (error: string): boolean => {
  const ids = ['a', 'b', 'c'];
  return lacksImage({
    service: { mode: 'REPLICATED' },
    tasks: ids.map((id) => rejectedTask(error, id)),
    upToDate: new Set(ids),
  } as unknown as ServiceRead);
};

const correctName = 'skep service update --image IMAGE web';
const saveLogin = 'skep registry add --update-services reg.example';
const pullByHand = `docker pull ${image}`;

it.each([
  [`failed to resolve reference "${image}": ${image}: not found`, correctName],
  [`manifest for ${image} not found: manifest unknown: manifest unknown`, correctName],
  ['repository reg.example/app not found: name unknown', correctName],
  ['no matching manifest for linux/arm64/v8 in the manifest list entries', correctName],
  [
    "pull access denied for reg.example/app, repository does not exist or may require 'docker login'",
    saveLogin,
  ],
  ['Head "https://reg.example/v2/app/manifests/1": no basic auth credentials', saveLogin],
  ['unauthorized: authentication required', saveLogin],
  ['toomanyrequests: You have reached your pull rate limit.', saveLogin],
  ['error from registry: You have reached your unauthenticated pull rate limit.', saveLogin],
  ['Get "https://reg.example/v2/": dial tcp: lookup reg.example: no such host', pullByHand],
  ['error pulling image configuration: download failed after attempts=6: EOF', pullByHand],
  ['failed to copy: httpReadSeeker: failed open: unexpected status code 503', pullByHand],
])('recognizes the failed pull "%s"', (error, command) => {
  expect(failsEarly(error)).toBe(true);
  expect(getTaskCause(rejectedTask(error), about)).toMatchObject({
    text: `its image ${image} could not be pulled on w-1: ${error}`,
    next: { command },
  });
});

it('blames the disk when a layer does not fit on it', () => {
  const error = 'failed to register layer: write /usr/bin/app: no space left on device';
  expect(failsEarly(error)).toBe(true);
  expect(getTaskCause(rejectedTask(error), about)?.text).toBe('the disk of w-1 is full');
});

it.each([
  'task: non-zero exit (1): dockerexec: unhealthy container: unauthorized: authentication required',
  'starting container failed: exec: "app": permission denied',
  'network abc not found',
])('does not take "%s" for a failed pull', (error) => {
  expect(failsEarly(error)).toBe(false);
  expect(getTaskCause(rejectedTask(error), about)?.text).not.toContain('pulled');
});
