// A holder that a crash has left would keep its volume from being removed.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../../support/at.ts';
import { createEngineApi } from '../../../../../support/engine-api.ts';
import { engines } from '../../../../../support/engines.ts';
import { startSystem } from '../../../../../support/system.ts';
import { until } from '../../../../../support/until.ts';
import { readVolume, writeVolume } from '../../../../../support/volumes.ts';

it.skipIf(engines.kind === 'real').each(['agent', 'host'] as const)(
  'holders are removed when the %s starts again, and nothing else is',
  async (restarted) => {
    const system = await startSystem({
      engines,
      hosts: 1,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,volumes' }),
    });
    onTestFinished(system.stop);
    const member = at(system.members, 0);
    const { get, post } = createEngineApi(member.host);
    writeVolume(member.host, 'data', { rows: '1' });
    const HostConfig = { Mounts: [{ Type: 'volume', Source: 'data', Target: '/v' }] };
    const Labels = { 'skep.holder': 'old' };
    await post('/images/create?fromSrc=-&repo=skep-holder&tag=old');
    await post('/containers/create?name=skep-holder-old', { Image: 'skep-holder:old', Labels, HostConfig });
    await post('/containers/create?name=same-label', { Image: 'bb:1', Labels, HostConfig });
    await member[restarted].stop();
    await member[restarted].start();
    await until(async () => (await get('/images/json')).length === 1, 'the holder’s image is removed');
    expect(await get('/containers/json?all=1')).toMatchObject([{ Names: ['/same-label'] }]);
    expect(readVolume(member.host, 'data')).toEqual({ rows: '1' });
  },
);
