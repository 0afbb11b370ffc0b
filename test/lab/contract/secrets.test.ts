// Secrets and configs of a swarm: what is accepted, what is refused, and what is returned.
import { expect, test } from 'vitest';
import { z } from 'zod';
import { describeContract } from './describe-contract.ts';
import { initSwarm } from './swarm-steps.ts';

const secretOrConfigShape = z.object({
  ID: z.string().regex(/^[0-9a-z]{25}$/),
  Version: z.object({ Index: z.number() }),
  CreatedAt: z.string(),
  UpdatedAt: z.string(),
  Spec: z.object({ Name: z.string(), Labels: z.record(z.string(), z.string()), Data: z.string().optional() }),
});
const base64 = (bytes: number): string => Buffer.alloc(bytes, 'x').toString('base64');

describeContract('secrets and configs', (lab) => {
  test('need a manager', async () => {
    const { api } = lab.member(1);
    expect(await api.call('GET', '/secrets')).toMatchObject({ status: 503 });
    await initSwarm(lab.member(1));
    expect(await api.call('GET', '/secrets')).toMatchObject({ status: 200, text: '[]\n' });
  });

  test.each([
    { kind: 'secrets', singular: 'secret', most: 512_000, tells: false },
    { kind: 'configs', singular: 'config', most: 1_024_000, tells: true },
  ])('$kind', async ({ kind, singular, most: maxBytes, tells: returnsData }) => {
    const { api } = lab.member(1);
    const create = (body: object) => api.call('POST', `/${kind}/create`, body);
    const created = await create({ Name: 'kept', Data: base64(5), Labels: { team: 'web' } });
    expect(created.status).toBe(201);
    const { ID } = z.object({ ID: z.string() }).parse(JSON.parse(created.text));
    expect(await create({ Name: 'kept', Data: base64(5) })).toMatchObject({
      status: 409,
      message: `rpc error: code = AlreadyExists desc = ${singular} kept already exists`,
    });
    for (const name of ['two words', 'x'.repeat(65), '-a'])
      expect(await create({ Name: name, Data: base64(5) })).toMatchObject({
        status: 400,
        message: expect.stringContaining('invalid name, only 64 [a-zA-Z0-9-_.] characters allowed'),
      });
    for (const size of [0, maxBytes])
      expect(await create({ Name: 'size', Data: base64(size) })).toMatchObject({
        status: 400,
        message: `rpc error: code = InvalidArgument desc = ${singular} data must be larger than 0 and less than ${maxBytes} bytes`,
      });
    expect((await create({ Name: 'size', Data: base64(maxBytes - 1) })).status).toBe(201);
    const list = secretOrConfigShape.array().parse(JSON.parse((await api.call('GET', `/${kind}`)).text));
    const stored = list.find(({ Spec }) => Spec.Name === 'kept');
    expect(stored).toMatchObject({ ID, Spec: { Labels: { team: 'web' } } });
    for (const ref of [ID, 'kept']) {
      const one = await api.call('GET', `/${kind}/${ref}`);
      expect(secretOrConfigShape.parse(JSON.parse(one.text))).toEqual(stored);
    }
    expect(await api.call('GET', `/${kind}/nosuch`)).toMatchObject({
      status: 404,
      message: `${singular} nosuch not found`,
    });
    expect(stored?.Spec.Data).toBe(returnsData ? base64(5) : undefined);
    const version = JSON.parse((await api.call('GET', `/${kind}/${ID}`)).text).Version.Index;
    const update = (Data: string, of = version) =>
      api.call('POST', `/${kind}/${ID}/update?version=${of}`, {
        Name: 'kept',
        Data,
        Labels: { team: 'db' },
      });
    expect(await update(base64(6))).toMatchObject({
      status: 400,
      message: 'rpc error: code = InvalidArgument desc = only updates to Labels are allowed',
    });
    // The value is compared before the version: CompareSecret rests on it.
    expect(await update(base64(6), 0)).toMatchObject({ status: 400 });
    expect(await update(base64(5), 0)).toMatchObject({
      status: 500,
      message: 'rpc error: code = Unknown desc = update out of sequence',
    });
    expect((await update(base64(5))).status).toBe(200);
    expect(JSON.parse((await api.call('GET', `/${kind}/${ID}`)).text).Spec.Labels).toEqual({ team: 'db' });

    const reference = { File: { Name: 'kept', UID: '0', GID: '0', Mode: 292 } };
    const used =
      kind === 'secrets'
        ? { Secrets: [{ ...reference, SecretID: ID, SecretName: 'kept' }] }
        : { Configs: [{ ...reference, ConfigID: ID, ConfigName: 'kept' }] };
    const service = await api.call('POST', '/services/create', {
      Name: `uses${singular}`,
      TaskTemplate: { ContainerSpec: { Image: 'bb:1', ...used } },
      Mode: { Replicated: { Replicas: 0 } },
    });
    expect(service.status).toBe(201);
    expect(await api.call('DELETE', `/${kind}/${ID}`)).toMatchObject({
      status: 400,
      message: `rpc error: code = InvalidArgument desc = ${singular} 'kept' is in use by the following service: uses${singular}`,
    });
    expect((await api.call('DELETE', `/services/uses${singular}`)).status).toBe(200);
    expect((await api.call('DELETE', `/${kind}/${ID}`)).status).toBe(204);
    expect(await api.call('DELETE', `/${kind}/${ID}`)).toMatchObject({
      status: 404,
      message: `${singular} ${ID} not found`,
    });
  });
});
