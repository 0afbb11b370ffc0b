// Carries out what a manager does to services: list, create, change, roll back, remove.

import { isDeepStrictEqual } from 'node:util';
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ServiceAnnotations, ServiceWriteResult } from '../../protocol/results/services.ts';
import type { ResultOf } from '../../protocol/results.ts';
import { getAtPath, type Json } from '../../shared/json.ts';
import { applySpecChange } from '../../shared/spec-policy/apply-change.ts';
import { applyEnvChanges, applySpecDifference } from '../../shared/spec-policy/apply-difference.ts';
import { changesHostAccess, listSpecNetworks } from '../../shared/spec-policy/classify.ts';
import { hasPlacement, needsPlacementFirst, withPlacement } from '../../shared/spec-policy/placement.ts';
import type { Engine, EngineService } from '../engine/engine.ts';
import type { LastServices } from '../engine/last-services.ts';
import { writeAgain } from '../engine/write-again.ts';
import { findNetworkDriver } from './certain-networks.ts';
import { CommandFailure, removeIfExists } from './failure.ts';
import { changedServices } from './service-changes.ts';
import { missingToRollBack, withReferences } from './service-references.ts';
import { normalizeService, type ServiceRules } from './service-rules.ts';

/** GET /services and, for one service, its tasks and the ids of those that its present spec made. */
export async function readServices(
  engine: Engine,
  body: CommandBodyOf<'ReadServices'>,
  rules: ServiceRules,
  lastServices: LastServices,
): Promise<Required<ResultOf<'ReadServices'>>> {
  const ref = body.ofService ?? null;
  const filters =
    body.ofStack == null
      ? body.ids && { id: body.ids }
      : { label: [`com.docker.stack.namespace=${body.ofStack}`] };
  const listed = ref === null ? await engine.serviceList(filters ?? null) : await serviceNamed(engine, ref);
  // A deployment reads the stack, and then writes these.
  if (body.ofStack != null) lastServices.keep(listed);
  const { services: found, ...changes } = changedServices(listed, body);
  const [one] = found;
  const withTasks = ref !== null && one !== undefined;
  const [tasks, upToDate, missing, hostNetworks] = await Promise.all([
    withTasks ? engine.serviceTasks([one.ID], false) : [],
    withTasks ? engine.serviceTasks([one.ID], true) : [],
    withTasks ? missingToRollBack(engine, one) : [],
    hostNetworksOf(
      engine,
      found.flatMap(({ Spec, PreviousSpec }) => (withTasks && PreviousSpec ? [Spec, PreviousSpec] : [Spec])),
    ),
  ]);
  return {
    services: found.map((service): Json & Required<ServiceAnnotations> => ({
      ...service,
      Privileged: rules.privilegedIn(service.Spec, hostNetworks),
      MissingToRollBack: missing,
    })),
    tasks,
    upToDate: upToDate.map(({ ID }) => ID),
    hostNetworks: [...hostNetworks],
    ...changes,
  };
}

/** The environment comes apart, since it is secret. */
function withEnv(spec: Json, env: readonly string[] | null | undefined): Json {
  return env == null ? spec : applySpecChange(spec, { TaskTemplate: { ContainerSpec: { Env: env } } });
}

/** GET /distribution/{image}/json. Docker leaves out what is no platform, and the variants of arm. */
export async function readImage(
  engine: Engine,
  body: CommandBodyOf<'ReadImage'>,
): Promise<ResultOf<'ReadImage'>> {
  const { Descriptor, Platforms } = await engine.distribution(body.image, body.registryAuth);
  const platforms = (Platforms ?? []).map(
    ({ architecture, os }): ResultOf<'ReadImage'>['platforms'][number] => ({
      Architecture: architecture && architecture !== 'arm' ? architecture : undefined,
      OS: os || undefined,
    }),
  );
  return { digest: Descriptor.digest, platforms };
}

/** Amazon's registry answers 400 to a wrong password; 429 says nothing of it. */
const refusedLogin = /unauthorized|incorrect username|denied|forbidden|failed with status: 4(?!29)\d\d/i;

/** POST /auth: the engine logs in, and keeps nothing of it. */
export async function checkRegistryLogin(
  engine: Engine,
  { registry, username, password }: CommandBodyOf<'CheckRegistryLogin'>,
): Promise<ResultOf<'CheckRegistryLogin'>> {
  try {
    await engine.logIn({ username, password, serveraddress: registry });
    return { accepted: true };
  } catch (error) {
    if (!(error instanceof CommandFailure && refusedLogin.test(error.message))) throw error;
    return { accepted: false };
  }
}

/** POST /services/create. */
export async function createService(
  engine: Engine,
  body: CommandBodyOf<'CreateService'>,
  rules: ServiceRules,
): Promise<ResultOf<'CreateService'>> {
  const wanted = await withReferences(engine, withEnv(normalizeService(body.spec), body.env));
  const spec = withPlacement(applySpecChange({}, wanted));
  rules.check(spec, await hostNetworksOf(engine, [spec]), body);
  const { ID, Warnings } = await engine.createService(spec, body.registryAuth);
  return { id: ID, warnings: warningsOf(Warnings) };
}

/**
 * Reads the service, changes what is given and nothing else, writes it whole with the version read: what this agent does
 * not know stays as it is. `changed` false: it was so already.
 */
export async function updateService(
  engine: Engine,
  body: CommandBodyOf<'UpdateService'>,
  rules: ServiceRules,
): Promise<ServiceWriteResult> {
  const change = await withReferences(engine, normalizeService(body.change));
  const before = body.before && normalizeService(body.before);
  return await writing(engine, body.service, async (service, attempts) => {
    const version = service.Version.Index;
    const ForceUpdate = Number(getAtPath(service.Spec, 'TaskTemplate.ForceUpdate') ?? 0) + 1;
    const restart = body.forceUpdate ? { TaskTemplate: { ForceUpdate } } : {};
    const changed = before
      ? applySpecDifference(service.Spec, before, change)
      : applySpecChange(service.Spec, change);
    const spec = withPlacement(applySpecChange(applyEnvChanges(withEnv(changed, body.env), body), restart));
    if (isDeepStrictEqual(spec, withPlacement(service.Spec)) && !body.renewAuth)
      return { changed: false, version, attempts, warnings: [] };
    return await checkAndWrite(engine, rules, { service, spec, attempts }, body);
  });
}

/**
 * Writes the specification as it is given, and nothing of the earlier one but how often its tasks were restarted. Over the
 * version that was read a moment ago, where there is one: the engine refuses it when that is no longer the present one.
 */
export async function replaceService(
  engine: Engine,
  body: CommandBodyOf<'ReplaceService'>,
  rules: ServiceRules,
  lastServices: LastServices,
): Promise<ServiceWriteResult> {
  const wanted = await withReferences(engine, withEnv(normalizeService(body.spec), body.env));
  const write = async (service: EngineService, attempts: number): Promise<ServiceWriteResult> => {
    const ForceUpdate = Number(getAtPath(service.Spec, 'TaskTemplate.ForceUpdate') ?? 0);
    const spec = withPlacement(applySpecChange(wanted, { TaskTemplate: { ForceUpdate } }));
    return await checkAndWrite(engine, rules, { service, spec, attempts }, body);
  };
  return await writing(engine, body.service, write, lastServices.take(body.service));
}

/** Checks the host access of a new spec against the caller's rights, then writes it over the version that was read. */
async function checkAndWrite(
  engine: Engine,
  rules: ServiceRules,
  { service, spec, attempts }: { service: EngineService; spec: Json; attempts: number },
  body: CommandBodyOf<'UpdateService'> | CommandBodyOf<'ReplaceService'>,
): Promise<ServiceWriteResult> {
  if (changesHostAccess(service.Spec, spec))
    rules.check(spec, await hostNetworksOf(engine, [spec]), body, service.Spec);
  const warnings = await writeSpec(engine, service, spec, body.registryAuth);
  return { changed: true, version: service.Version.Index, attempts, warnings };
}

/** Writes a checked spec over the version that was read. @returns the engine's warnings */
async function writeSpec(
  engine: Engine,
  { ID, Spec, Version }: EngineService,
  spec: Json,
  registryAuth: string | null | undefined,
): Promise<string[]> {
  let version = Version.Index;
  if (needsPlacementFirst(Spec, spec)) {
    await engine.updateService(ID, version, withPlacement(Spec));
    const current = await engine.service(ID);
    // The caller reads the service again and repeats its check after this failure.
    if (!isDeepStrictEqual(withPlacement(current.Spec), withPlacement(Spec)))
      throw new CommandFailure('FAILED', 'OUT_OF_SEQUENCE', 'the service was changed meanwhile');
    version = current.Version.Index;
  }
  return warningsOf((await engine.updateService(ID, version, spec, {}, registryAuth)).Warnings);
}

/**
 * POST /services/{id}/update?rollback=previous. The engine takes the spec before the present one. If that has no
 * Placement, it is written as an ordinary update instead.
 */
export async function rollBackService(
  engine: Engine,
  body: CommandBodyOf<'RollBackService'>,
  rules: ServiceRules,
): Promise<ServiceWriteResult> {
  return await writing(engine, body.service, async (service, attempts) => {
    const { PreviousSpec: previous, Spec, Version } = service;
    if (previous == null)
      throw new CommandFailure('REFUSED', 'NO_PREVIOUS_SPEC', 'the service has no previous spec');
    const missing = await missingToRollBack(engine, service);
    if (missing.length > 0)
      throw new CommandFailure(
        'REFUSED',
        'NO_PREVIOUS_SPEC',
        `the previous spec needs objects that the swarm no longer has: ${missing.join(', ')}`,
      );
    rules.check(previous, await hostNetworksOf(engine, [previous]), body, previous);
    const isNative = hasPlacement(previous);
    const { Warnings } = isNative
      ? await engine.updateService(service.ID, Version.Index, Spec, { rollback: 'previous' })
      : await engine.updateService(service.ID, Version.Index, withPlacement(previous), {
          registryAuthFrom: 'previous-spec',
        });
    return { changed: true, version: Version.Index, attempts, warnings: warningsOf(Warnings) };
  });
}

/** DELETE /services/{id}. A service that is gone: done. */
export async function removeService(
  engine: Engine,
  body: CommandBodyOf<'RemoveService'>,
): Promise<ResultOf<'RemoveService'>> {
  return await removeIfExists('SERVICE_NOT_FOUND', async () =>
    engine.removeService((await serviceOf(engine, body.service)).ID),
  );
}

/** The service with exactly this id or, if there is none, this name. */
async function serviceNamed(engine: Engine, ref: string): Promise<readonly EngineService[]> {
  if (ref === '') return [];
  const byId = (await engine.serviceList({ id: [ref] })).filter(({ ID }) => ID === ref);
  if (byId.length > 0) return byId;
  return (await engine.serviceList({ name: [ref] })).filter(({ Spec }) => Spec.Name === ref);
}

async function writing(
  engine: Engine,
  id: string,
  write: (service: EngineService, attempts: number) => Promise<ServiceWriteResult>,
  read?: EngineService,
): Promise<ServiceWriteResult> {
  return await writeAgain(async (attempts) => {
    const service = attempts === 1 ? read : undefined;
    return await write(service ?? (await serviceOf(engine, id)), attempts);
  });
}

// The engine also takes a name or a prefix for an id: another service than the one meant.
async function serviceOf(engine: Engine, id: string): Promise<EngineService> {
  const service = await engine.service(id);
  if (service.ID !== id) throw new CommandFailure('FAILED', 'SERVICE_NOT_FOUND', `service ${id} not found`);
  return service;
}

/** Those networks of the specs that are the host's own: it has a name and, in a spec that was stored, an id. */
async function hostNetworksOf(engine: Engine, specs: readonly object[]): Promise<ReadonlySet<string>> {
  const names = [...new Set(specs.flatMap(listSpecNetworks))];
  // Of one that is not there the engine will say so itself.
  const drivers = await Promise.all(
    names.map((name) => (name === 'host' ? name : findNetworkDriver(engine, name))),
  );
  return new Set(names.filter((_, index) => drivers[index] === 'host'));
}

function warningsOf(warnings: string[] | null | undefined): string[] {
  return warnings ?? [];
}
