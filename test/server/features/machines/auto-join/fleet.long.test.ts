// A fleet document changes the host of an install command only if a user has chosen that host.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { startLineFixture } from './fixture.ts';

it('skips a host that has named itself, until an entry has its id or a user names it', async () => {
  const fixture = await startLineFixture({ hosts: 2 });
  onTestFinished(fixture.stop);
  const { system, skep } = fixture;
  const host = fixture.takeMachine();
  await fixture.waitForStatus(await fixture.boot(host, await fixture.createLine()), /^joined$/);
  const { id } = (await system.graphql('{ host(id: "m2") { id } }')).host;
  const file = join(system.dir, 'fleet.json');
  const run = (command: string, entry: object) => {
    const nodes = [
      { host: 'm1', role: 'manager' },
      { role: 'worker', ...entry },
    ];
    writeFileSync(file, JSON.stringify({ skepFleet: 1, cluster: 'test', nodes }));
    return skep(`fleet ${command} ${file}`);
  };
  const readSpec = async () => at(await fixture.listNodes(host), 0).Spec;
  const before = await readSpec();

  const skipped = expect.stringMatching(new RegExp(`Skipped, because .*\\nm2 +${id}`, 's'));
  const pattern = { match: { name: 'm*' }, labels: { tier: 'db' } };
  const named = { host: 'm2', role: 'manager' };
  expect(await run('plan', pattern)).toMatchObject({ code: 0, out: skipped });
  expect(await run('plan', named)).toMatchObject({ code: 7, out: skipped });
  expect((await run('plan', { match: { name: 'm*' } })).out).not.toContain('Skipped');
  for (const entry of [pattern, named])
    expect(await run('apply', entry)).toMatchObject({
      code: 0,
      out: expect.stringContaining('Nothing was changed'),
      err: expect.stringMatching(/the document skips m2/i),
    });
  writeFileSync(file, (await skep('fleet show -q')).out);
  expect(await skep(`fleet apply ${file}`)).toMatchObject({ code: 0 });
  expect(await readSpec()).toEqual(before);

  await run('apply', { host: id, labels: { rack: 'r1' } });
  await skep('host rename m2 m2');
  await run('apply', pattern);
  expect((await readSpec()).Labels).toEqual({ pool: 'web', rack: 'r1', tier: 'db' });
});
