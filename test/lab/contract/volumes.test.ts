// Volumes, containers that never start, and the archive endpoint, with which agents copy a volume.
import { Header } from 'tar';
import { expect, test } from 'vitest';
import { describeContract } from './describe-contract.ts';

const endMarker = '\0'.repeat(1024);

const encodeFile = (path: string, text: string): string => {
  const block = Buffer.alloc(512);
  new Header({
    path,
    type: 'File',
    size: text.length,
    mode: 0o644,
    uid: 0,
    gid: 0,
    mtime: new Date(0),
  }).encode(block);
  return block.toString() + text.padEnd(512, '\0');
};

describeContract('volumes', (lab) => {
  const call = (method: string, path: string, body?: unknown) => lab.member(1).api.call(method, path, body);
  const read = async (path: string) => JSON.parse((await call('GET', path)).text);
  const upload = (archive: string) => call('PUT', '/containers/holder/archive?path=/', archive);

  test('creating a volume again succeeds, and keeps its labels', async () => {
    for (const owner of ['first', 'second']) {
      const { status, text } = await call('POST', '/volumes/create', { Name: 'data', Labels: { owner } });
      expect([status, JSON.parse(text)]).toMatchObject([
        201,
        { Name: 'data', Driver: 'local', Labels: { owner: 'first' } },
      ]);
    }
  });

  test('a container that never starts creates a missing volume, and keeps it from being removed', async () => {
    expect(await call('POST', '/images/create?fromSrc=-&repo=empty&tag=1', endMarker)).toMatchObject({
      status: 200,
    });
    const Mounts = [{ Type: 'volume', Source: 'missing', Target: '/v' }];
    const body = { Image: 'empty:1', Cmd: ['/none'], HostConfig: { Mounts } };
    expect(await call('POST', '/containers/create?name=holder', body)).toMatchObject({ status: 201 });
    expect(await read('/containers/json')).toEqual([]);
    expect(await read('/containers/json?all=1')).toMatchObject([
      { Names: ['/holder'], State: 'created', Mounts: [{ Name: 'missing', Destination: '/v' }] },
    ]);
    expect(await read('/containers/holder/json')).toMatchObject({
      State: { StartedAt: '0001-01-01T00:00:00Z' },
    });
    expect(await call('DELETE', '/volumes/missing')).toMatchObject({
      status: 409,
      message: expect.stringContaining('volume is in use'),
    });
  });

  test('an import merges with existing files, and succeeds without the end marker', async () => {
    expect(await upload(encodeFile('v/b', 'second') + endMarker)).toMatchObject({ status: 200 });
    expect(await upload(encodeFile('v/a', 'first'))).toMatchObject({ status: 200 });
    const { Volumes } = await read('/system/df');
    expect(Volumes).toContainEqual(
      expect.objectContaining({ Name: 'missing', UsageData: { Size: 11, RefCount: 1 } }),
    );
    expect(await call('HEAD', '/containers/holder/archive?path=/v/a')).toMatchObject({ status: 200 });
    expect(await call('HEAD', '/containers/holder/archive?path=/v/c')).toMatchObject({ status: 404 });
  });

  test('an export has the folder, its files by name, and the end marker', async () => {
    const { text } = await call('GET', '/containers/holder/archive?path=/v');
    const blocks = (text.match(/.{512}/gs) ?? []).map((block) => block.split('\0', 1)[0]);
    expect(blocks).toEqual(['v/', 'v/a', 'first', 'v/b', 'second', '', '']);
  });

  test('an import fails if the archive ends inside a file', async () => {
    expect(await upload(encodeFile('v/c', 'third').slice(0, 514))).toMatchObject({
      status: 500,
      message: expect.stringContaining('unexpected EOF'),
    });
  });

  test('the volume and the image can be removed after the container', async () => {
    expect(await call('DELETE', '/images/empty:1')).toMatchObject({ status: 409 });
    expect(await call('DELETE', '/containers/holder')).toMatchObject({ status: 204 });
    expect(await call('DELETE', '/images/empty:1')).toMatchObject({ status: 200 });
    expect(await call('DELETE', '/volumes/missing')).toMatchObject({ status: 204 });
  });
});
