// What the agent reads of tasks and disks when the engine is in a particular state.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createEngine } from '../../agent/engine/engine.ts';
import { createReadUsage, type ReadUsage } from '../../agent/observe/usage.ts';
import { type EngineDouble, startEngineDouble } from '../agent/engine-double.ts';
import { createHostRoot, gib, type HostRoot } from './host-root.ts';

let root: HostRoot;
let engine: EngineDouble;
let readUsage: ReadUsage;

beforeEach(async () => {
  root = createHostRoot(2);
  engine = await startEngineDouble(join(root.path, 'docker.sock'));
  readUsage = createReadUsage({
    engine: createEngine({ socketPath: engine.socketPath }),
    hostRoot: root.path,
  });
});
afterEach(async () => {
  await engine.close();
  rmSync(root.path, { recursive: true });
});

it('reports a task whose control group exists before the engine lists it as running', async () => {
  const containers: { Id: string; State: string; Labels: object }[] = [];
  const addTask = (id: string, State: string): void => {
    const Labels = { 'com.docker.swarm.task.id': id, 'com.docker.swarm.service.id': 'web' };
    containers.push({ Id: id.repeat(64), State, Labels });
    root.container(id.repeat(64), { used: gib, cache: 0 });
  };
  engine.answers['GET /containers/json'] = ({ query }, response) =>
    response.end(JSON.stringify(containers.filter(({ State }) => query.has('all') || State === 'running')));
  const readTaskIds = async (): Promise<string[]> => (await readUsage()).tasks.map(({ id }) => id).sort();

  addTask('a', 'running');
  expect(await readTaskIds()).toEqual(['a']);
  addTask('b', 'created');
  addTask('c', 'exited');
  await readUsage();
  Object.assign(containers[1] ?? {}, { State: 'running' });
  const requests = engine.askedFor('GET /containers/json').length;
  expect(await readTaskIds()).toEqual(['a', 'b']);
  // The group that the exited container left behind does not cause a request in every reading.
  expect(engine.askedFor('GET /containers/json')).toHaveLength(requests);
});
