// No next step of a move or of `skep volume rm` deletes the current data of a service.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { addMoveFindings } from '../../../../../server/features/monitoring/problems/detect-moves.ts';
import { until } from '../../../../support/until.ts';
import { writeVolume } from '../../../../support/volumes.ts';
import { type MoveSwarm, mountVolume, startMoveSwarm } from './fixture.ts';

let swarm: MoveSwarm;
beforeAll(async () => {
  swarm = await startMoveSwarm({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
});
afterAll(() => swarm?.system.stop());

const startWithVolume = async (name: string, volume: string, host = swarm.source.host): Promise<void> => {
  writeVolume(host, volume, { rows: `rows of ${name}` });
  await swarm.startService(name, { container: { Mounts: [mountVolume(volume)] } }, host);
  await until(async () => {
    const { service } = await swarm.system.graphql(`{ service(id: "${name}") { data { source } } }`);
    return service.data.length === 1;
  }, `Skep knows the data of ${name}`);
};

/** Returns the commands that a refused mutation prints. */
const listCommands = async (mutation: string, fields: string): Promise<string[]> => {
  const { result } = await swarm.system.graphql(`mutation {
    result: ${mutation}(input: { cluster: "${swarm.cluster}", ${fields}, waitSeconds: 60 }) {
      failure { nextSteps { command } }
    }
  }`);
  return result.failure.nextSteps.map(({ command }: { command: string }) => command);
};

it('a move to a node on which another service has a volume of that name', async () => {
  await startWithVolume('blog', 'rows');
  await startWithVolume('shop', 'rows', swarm.target.host);
  await swarm.perform('scaleService', { services: [{ service: 'shop', replicas: 0 }] });
  expect(await listCommands('moveService', 'service: "blog", to: "n3"')).toEqual([
    'skep volume ls --filter name=rows',
    'skep node ls',
  ]);
  expect((await swarm.move('blog')).failure.message).toContain('has a volume rows, with the data of shop');
});

it('a removal of a volume that has no stale copy', async () => {
  await startWithVolume('wiki', 'pages');
  expect(await listCommands('removeStaleVolume', 'volume: "pages"')).toEqual([
    'skep volume ls --filter name=pages',
  ]);
  expect(await listCommands('removeStaleVolume', 'volume: "other"')).toContain(
    'skep host prune HOST --volumes other',
  );
});

// Swarm deletes the tasks of a service that is scaled to 0, so it may have run on the target without a trace.
it('a move that a restore interrupted, if no task shows where the service ran', () => {
  const move = {
    isRestored: true,
    source: { hostname: 'n2' },
    target: { hostname: 'n3' },
    services: [{ id: 's', name: 'db', replicas: 1 }],
    pending: ['SERVICES'],
    lostVolumes: [],
    strays: [],
  };
  const [problem] = addMoveFindings({ moves: { list: () => [move] }, dataTracker: {} } as never, [], []);
  expect(problem?.next.text).toContain('If that is n2, remove the copy on n3. If no task is listed, compare');
});
