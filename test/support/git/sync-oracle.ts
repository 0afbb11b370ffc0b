// Works out from git and the engine alone how a followed stack differs. It uses nothing of the server.
import type { EngineApi } from '../engine-api.ts';
import type { ServedRepository } from './http-server.ts';

type Fields = Record<string, any>;

export const listEngineServices = async (engine: EngineApi, stack: string): Promise<Fields[]> =>
  ((await engine.get('/services')) as Fields[])
    .filter(({ Spec }) => Spec.Labels['com.docker.stack.namespace'] === stack)
    .sort((a, b) => (a.Spec.Name < b.Spec.Name ? -1 : 1));

/** The stack's file is `STACK.yml`, written as JSON. */
export const readGitServices = async (
  { git }: Pick<ServedRepository, 'git'>,
  stack: string,
): Promise<Record<string, Fields>> => JSON.parse(await git('show', `main:${stack}.yml`)).services;

const compareService = (declared: Fields | undefined, spec: Fields | undefined): string | null => {
  if (!spec) return 'SERVICES_MISSING';
  if (!declared) return 'SERVICES_EXTRA';
  const { Env, Image } = spec.TaskTemplate.ContainerSpec;
  if (Env.join() !== `V=${declared.environment.V}` || Image.split('@')[0] !== declared.image)
    return 'SERVICES_CHANGED';
  const [replicas, running] = [declared.deploy.replicas, spec.Mode.Replicated.Replicas];
  return (replicas === undefined ? running === 0 : running !== replicas) ? 'SERVICES_SCALED' : null;
};

/** Returns sorted lines such as `SERVICES_MISSING shop_web`. */
export const listExpectedDifferences = async (
  repository: Pick<ServedRepository, 'git'>,
  engine: EngineApi,
  stack: string,
): Promise<string[]> => {
  const files = Object.entries(await readGitServices(repository, stack));
  const declared = new Map(files.map(([key, service]) => [`${stack}_${key}`, service]));
  const specs = new Map<string, Fields>(
    (await listEngineServices(engine, stack)).map(({ Spec }) => [Spec.Name, Spec]),
  );
  return [...new Set([...declared.keys(), ...specs.keys()])]
    .flatMap((name) => {
      const code = compareService(declared.get(name), specs.get(name));
      return code ? `${code} ${name}` : [];
    })
    .sort();
};
