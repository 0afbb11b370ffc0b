// Adoption says what it found in a swarm that docker created, and what Skep still needs there.
import { readFileSync, writeFileSync } from 'node:fs';
import { buildSchema, parse, validate } from 'graphql';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { AdoptionReportDocument } from '../../../../cli/generated/documents.ts';
import { isUnknownQueryError } from '../../../../cli/older-server.ts';
import { allowPresets } from '../../../../shared/allow-presets.ts';
import { at } from '../../../support/at.ts';
import { engines } from '../../../support/engines.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { createUnadoptedSwarm } from '../../../support/unadopted-swarm.ts';
import { until } from '../../../support/until.ts';

const agentEnv = { SKEP_AGENT_ALLOW: allowPresets.restricted.join() };
let system: System;
let skep: CliRunner;
let worker: Member['host'];

beforeAll(async () => {
  system = await startSystem({ engines, hosts: 1, agentEnv: () => agentEnv });
  skep = createAdminCli(system);
  worker = await createUnadoptedSwarm(system);
});
afterAll(() => system?.stop());

const restartAgent = async (allow: string): Promise<void> => {
  const { agent, hostId } = at(system.members, 0);
  const readHost = async () => (await system.graphql(`{ host(id: "${hostId}") { status allow } }`)).host;
  const before = await readHost();
  await agent.end();
  agentEnv.SKEP_AGENT_ALLOW = allow;
  await agent.start();
  await until(async () => {
    const host = await readHost();
    return host.status === 'CONNECTED' && host.allow.length !== before.allow.length;
  }, 'the agent reports its new setting');
};

it('a dry run lists stacks, nodes without an agent and refused services, with one command', async () => {
  const { code, out } = await skep('cluster adopt --dry-run');
  expect(code).toBe(0);
  expect(out).toContain('Stacks: proxy (1 service), shop (2 services)');
  expect(out).toMatch(new RegExp(`Nodes without an agent.*: ${worker.hostname}\n`));
  expect(out).toMatch(
    /proxy_nginx .*docker\.sock.*services:engine\n.*shop_db .*\/srv\/db.*services:privileged/,
  );
  expect(out).not.toContain('shop_web');
  expect(out.match(/skep host add.*/g)).toEqual(['skep host add --allow full --hosts 2']);
  expect((await system.graphql('{ clusters { state } }')).clusters).toEqual([{ state: 'DISCOVERED' }]);
});

it('says so if the agents may not read services', async () => {
  await restartAgent('reads');
  const { out } = await skep('cluster adopt --dry-run');
  expect(out).toMatch(/services were not checked: .*does not allow/);
  expect(out).toContain('--allow full');
  expect(out).not.toContain('can change');
});

it('with read-only hosts, lists every service, and the lists of the swarm still work', async () => {
  await restartAgent(allowPresets['read-only'].join());
  const { adoptionReport } = JSON.parse((await skep('cluster adopt --dry-run --format json')).out);
  expect(adoptionReport.blockedServices).toHaveLength(3);
  for (const kind of ['stack', 'service', 'network', 'secret', 'config'])
    expect(await skep(`${kind} ls`)).toMatchObject({ code: 0 });
});

it('with full access on all nodes, nothing is left to do, and standard output has only the name', async () => {
  await restartAgent(allowPresets.full.join());
  await system.enrol(worker);
  const { out, err } = await skep('cluster adopt --name production');
  expect(out).toBe('production\n');
  expect(err).toContain('Skep can change every service.');
  expect(err).not.toMatch(/without an agent|host add/);
});

it('names the permission that the caller lacks', async () => {
  const key = (await skep('key create admin --role admin')).out.trim();
  const { out } = await skep('cluster adopt --dry-run', { env: { SKEP_KEY: key } });
  expect(out).toMatch(/proxy_nginx .*permission service:engine/);
  expect(out).toMatch(/skep key update .*service:engine/);
  expect(out).not.toContain('host add');
});

it('recognizes the errors of a 0.2.0 server, which has no report', () => {
  const schema = readFileSync(
    new URL('../../../fixtures/releases/0.2.0/schema.graphql', import.meta.url),
    'utf8',
  );
  const errors = validate(buildSchema(schema), parse(String(AdoptionReportDocument)));
  expect(errors.map(isUnknownQueryError)).toEqual([true, true]);
});

it('with a read-only manager, one refusal names all that a stack needs, and a drain is refused', async () => {
  const file = `${system.dir}/edge.yml`;
  const web = '{image: bb:1, configs: [c], volumes: ["/var/run/docker.sock:/s"], deploy: {replicas: 0}}';
  writeFileSync(file, `services: {web: ${web}}\nconfigs: {c: {file: edge.yml}}`);
  expect(await skep(`config create edge_c ${file}`)).toMatchObject({ code: 0 });
  await restartAgent(allowPresets['read-only'].join());
  const { err } = await skep(`stack deploy -c ${file} edge --resolve-image never --dry-run`);
  expect.soft(err).toContain('does not allow swarm-secrets, networks, services:engine');
  expect.soft(err).toContain('skep host add --hosts 1 --allow restricted,services:engine');
  for (const command of ['drain', 'maintenance roll'])
    expect(await skep(`${command} ${worker.hostname} --dry-run`)).toMatchObject({
      code: 3,
      err: expect.stringContaining('does not allow nodes'),
    });
});
