// A swarm with a sample of each kind of object, on which the command lines of docker and Skep are run.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { callEngine } from '../../../lab/engines/engine-http.ts';
import { at } from '../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../support/engine-api.ts';
import { createPerform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { normalizeSpec } from './normalize-spec.ts';
import { type CommandOutput, runDocker, runSkep } from './run-command.ts';

export type SampleSwarm = {
  system: System;
  engine: EngineApi;
  /** The ids of the initial objects, by name. */
  ids: Readonly<Record<string, string>>;
  /** Maps ids to names, for comparing runs. */
  names: Map<string, string>;
  /** Runs a line with either CLI, replacing its file placeholders with real paths. */
  run: Record<'docker' | 'skep', (line: string) => Promise<CommandOutput>>;
  /** Reads the objects of a list from the engine, keyed by name. */
  readStored(list: string): Promise<Map<string, unknown>>;
  remove(list: string, id: string): Promise<unknown>;
};

export const startSampleSwarm = async (): Promise<SampleSwarm> => {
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
  const createObject = async (kind: string, Name: string, body: object): Promise<void> => {
    const { ID, Id = ID } = JSON.parse((await engine.post(`/${kind}/create`, { Name, ...body })).text);
    ids[Name] = Id;
    names.set(Id, Name);
  };
  for (const name of ['password', 'token'])
    await createObject('secrets', name, { Data: 'YQ==', Labels: { a: 'b' } });
  for (const name of ['site', 'extra']) await createObject('configs', name, { Data: 'YQ==' });
  for (const name of ['back', 'front']) await createObject('networks', name, { Driver: 'overlay' });
  const envFile = join(system.dir, 'variables.env');
  writeFileSync(envFile, '# comment\nA=1\nB="two"\n\nFROM_SHELL\nNOT_THERE\n');
  process.env.FROM_SHELL = 'of the shell';
  const env = { SKEP_SERVER: system.server.url, SKEP_KEY: payload.key, HOME: system.dir };
  const resolveFilePaths = (line: string): string => line.replace(/variables\.env|\bFILE\b/, envFile);
  return {
    system,
    engine,
    ids,
    names,
    run: {
      docker: (line) => runDocker(resolveFilePaths(line), host.socketPath),
      skep: (line) => runSkep(resolveFilePaths(line), env),
    },
    readStored: async (list) => {
      const objects: { Name?: string; Spec?: { Name: string } }[] = await engine.get(`/${list}`);
      return new Map(
        objects.map(({ Spec, ...rest }) => {
          const { Name = '', ...spec } = Spec ?? (rest as { Name?: string });
          return [Name, normalizeSpec(spec, names)];
        }),
      );
    },
    remove: (list, id) => callEngine(host.socketPath, { method: 'DELETE', path: `/${list}/${id}` }),
  };
};
