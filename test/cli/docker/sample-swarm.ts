// A swarm with one thing of each kind, on which docker's and Skep's command lines are typed.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { callEngine } from '../../../lab/engines/engine-http.ts';
import { at } from '../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../support/engine-api.ts';
import { createPerform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { type Typed, typeDocker, typeSkep } from './run-command.ts';
import { meaningOf } from './specifications.ts';

export type World = {
  system: System;
  engine: EngineApi;
  /** Of what there was in the beginning. */
  ids: Readonly<Record<string, string>>;
  /** Names by ids, for comparing runs. */
  names: Map<string, string>;
  /** With the files that a line names. */
  type: Record<'docker' | 'skep', (line: string) => Promise<Typed>>;
  /** What the engine has in a list, by name. */
  stored(list: string): Promise<Map<string, unknown>>;
  remove(list: string, id: string): Promise<unknown>;
};

export const startWorld = async (): Promise<World> => {
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 20 },
    hosts: 2,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
  });
  await system.formSwarm();
  const perform = createPerform(system.server.url, system.server.adminKey);
  const permissions = ['service:privileged', 'secret:reveal'];
  const { payload } = await perform('createApiKey', { name: 'all', role: 'ADMIN', permissions });
  const { host } = at(system.members, 0);
  const engine = createEngineApi(host);
  const ids: Record<string, string> = {};
  const names = new Map<string, string>();
  const make = async (kind: string, Name: string, body: object): Promise<void> => {
    const { ID, Id = ID } = JSON.parse((await engine.post(`/${kind}/create`, { Name, ...body })).text);
    ids[Name] = Id;
    names.set(Id, Name);
  };
  for (const name of ['password', 'token']) await make('secrets', name, { Data: 'YQ==', Labels: { a: 'b' } });
  for (const name of ['site', 'extra']) await make('configs', name, { Data: 'YQ==' });
  for (const name of ['back', 'front']) await make('networks', name, { Driver: 'overlay' });
  const variables = join(system.dir, 'variables.env');
  writeFileSync(variables, '# comment\nA=1\nB="two"\n\nFROM_SHELL\nNOT_THERE\n');
  process.env.FROM_SHELL = 'of the shell';
  const env = { SKEP_SERVER: system.server.url, SKEP_KEY: payload.key, HOME: system.dir };
  const whole = (line: string): string => line.replace(/variables\.env|\bFILE\b/, variables);
  return {
    system,
    engine,
    ids,
    names,
    type: {
      docker: (line) => typeDocker(whole(line), host.socketPath),
      skep: (line) => typeSkep(whole(line), env),
    },
    stored: async (list) => {
      const all: { Name?: string; Spec?: { Name: string } }[] = await engine.get(`/${list}`);
      return new Map(
        all.map(({ Spec, ...rest }) => {
          const { Name = '', ...found } = Spec ?? (rest as { Name?: string });
          return [Name, meaningOf(found, names)];
        }),
      );
    },
    remove: (list, id) => callEngine(host.socketPath, { method: 'DELETE', path: `/${list}/${id}` }),
  };
};
