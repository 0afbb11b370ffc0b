// Executes the service commands on a manager: list, create, update, roll back and remove.

import { isDeepStrictEqual } from 'node:util';
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ServiceAnnotations, ServiceWriteResult } from '../../protocol/results/services.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Json } from '../../shared/json.ts';
import type { ServiceSpec } from '../../shared/service-spec.ts';
import { applySpecChange } from '../../shared/spec-policy/apply-change.ts';
import { applyEnvChanges, applySpecDifference } from '../../shared/spec-policy/apply-difference.ts';
import { changesHostAccess, listSpecNetworks } from '../../shared/spec-policy/classify.ts';
import { hasPlacement, needsPlacementFirst, withPlacement } from '../../shared/spec-policy/placement.ts';
import type { Engine, EngineService } from '../engine/engine.ts';
import { retryOnConflict } from '../engine/retry-on-conflict.ts';
import type { ServiceCache } from '../engine/service-cache.ts';
import { CommandFailure, removeIfExists } from './failure.ts';
import { findChangedServices } from './service-changes.ts';
import { findMissingForRollback, resolveReferences } from './service-references.ts';
import { normalizeService, type ServiceRules } from './service-rules.ts';
import { findNetworkDriver } from './swarm-networks.ts';

/**
 * GET /services. For a single service, it also returns its tasks and the ids of those that match its current
 * spec.
 */
export async function readServices(
  engine: Engine,
  body: CommandBodyOf<'ReadServices'>,
  rules: ServiceRules,
  lastServices: ServiceCache,
): Promise<Required<ResultOf<'ReadServices'>>> {
  const ref = body.ofService ?? null;
  const filters =
    body.ofStack == null
      ? body.ids && { id: body.ids }
      : { label: [`com.docker.stack.namespace=${body.ofStack}`] };
  const listed =
    ref === null ? await engine.serviceList(filters ?? null) : await findServiceByRef(engine, ref);
  // A deployment reads its stack and then writes these services, so they are cached.
  if (body.ofStack != null) lastServices.setAll(listed);
  const { services: changedServices, ...changes } = findChangedServices(listed, body);
  const [first] = changedServices;
  const withTasks = ref !== null && first !== undefined;
  const [tasks, upToDate, missing, hostNetworks] = await Promise.all([
    withTasks ? engine.serviceTasks([first.ID], false) : [],
    withTasks ? engine.serviceTasks([first.ID], true) : [],
    withTasks ? findMissingForRollback(engine, first) : [],
    findHostNetworks(
      engine,
      changedServices.flatMap(({ Spec, PreviousSpec }) =>
        withTasks && PreviousSpec ? [Spec, PreviousSpec] : [Spec],
      ),
    ),
  ]);
  return {
    services: changedServices.map((service): Json & Required<ServiceAnnotations> => ({
      ...service,
      Privileged: rules.describeHostAccess(service.Spec, hostNetworks),
      MissingToRollBack: missing,
    })),
    tasks,
    upToDate: upToDate.map(({ ID }) => ID),
    hostNetworks: [...hostNetworks],
    ...changes,
  };
}

/** The environment is sent separately from the spec, because it is secret. */
function withEnv(spec: ServiceSpec, env: readonly string[] | null | undefined): Json {
  return env == null ? spec : applySpecChange(spec, { TaskTemplate: { ContainerSpec: { Env: env } } });
}

/**
 * GET /distribution/{image}/json. Like Docker, it omits empty platform values and the `arm` architecture,
 * which has variants.
 */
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

/** Amazon's registry responds with 400 to a wrong password. A 429 reveals nothing about the login. */
const refusedLoginPattern =
  /unauthorized|incorrect username|denied|forbidden|failed with status: 4(?!29)\d\d/i;

/** POST /auth. The engine logs in but does not store the credentials. */
export async function checkRegistryLogin(
  engine: Engine,
  { registry, username, password }: CommandBodyOf<'CheckRegistryLogin'>,
): Promise<ResultOf<'CheckRegistryLogin'>> {
  try {
    await engine.logIn({ username, password, serveraddress: registry });
    return { accepted: true };
  } catch (error) {
    if (!(error instanceof CommandFailure && refusedLoginPattern.test(error.message))) throw error;
    return { accepted: false };
  }
}

/** POST /services/create. */
export async function createService(
  engine: Engine,
  body: CommandBodyOf<'CreateService'>,
  rules: ServiceRules,
): Promise<ResultOf<'CreateService'>> {
  const desired = await resolveReferences(engine, withEnv(normalizeService(body.spec), body.env));
  const spec = withPlacement(applySpecChange({}, desired));
  rules.check(spec, await findHostNetworks(engine, [spec]), body);
  const { ID, Warnings } = await engine.createService(spec, body.registryAuth);
  return { id: ID, warnings: toWarnings(Warnings) };
}

/**
 * Reads the service, changes only the requested fields, and writes the full spec with the version that was
 * read. Fields unknown to this agent are preserved. `changed` is false if the spec already matched.
 */
export async function updateService(
  engine: Engine,
  body: CommandBodyOf<'UpdateService'>,
  rules: ServiceRules,
): Promise<ServiceWriteResult> {
  const change = await resolveReferences(engine, normalizeService(body.change));
  const before = body.before && normalizeService(body.before);
  return await writeWithRetry(engine, body.service, async (service, attempts) => {
    const version = service.Version.Index;
    const ForceUpdate = getForceUpdate(service.Spec) + 1;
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
 * Replaces the spec, preserving only the `ForceUpdate` counter. It first tries a recently read version, if
 * there is one; the engine refuses that if it is no longer current.
 */
export async function replaceService(
  engine: Engine,
  body: CommandBodyOf<'ReplaceService'>,
  rules: ServiceRules,
  lastServices: ServiceCache,
): Promise<ServiceWriteResult> {
  const desired = await resolveReferences(engine, withEnv(normalizeService(body.spec), body.env));
  const write = async (service: EngineService, attempts: number): Promise<ServiceWriteResult> => {
    const ForceUpdate = getForceUpdate(service.Spec);
    const spec = withPlacement(applySpecChange(desired, { TaskTemplate: { ForceUpdate } }));
    return await checkAndWrite(engine, rules, { service, spec, attempts }, body);
  };
  return await writeWithRetry(engine, body.service, write, lastServices.take(body.service));
}

/**
 * Checks the host access of a new spec against the caller's permissions, then writes it over the version that
 * was read.
 */
async function checkAndWrite(
  engine: Engine,
  rules: ServiceRules,
  { service, spec, attempts }: { service: EngineService; spec: ServiceSpec; attempts: number },
  body: CommandBodyOf<'UpdateService'> | CommandBodyOf<'ReplaceService'>,
): Promise<ServiceWriteResult> {
  if (changesHostAccess(service.Spec, spec))
    rules.check(spec, await findHostNetworks(engine, [spec]), body, service.Spec);
  const previous: ServiceSpec = service.PreviousSpec ?? {};
  const usesPreviousAuth =
    body.kind === 'ReplaceService' &&
    body.previousAuthImage != null &&
    body.previousAuthImage === previous.TaskTemplate?.ContainerSpec?.Image;
  const warnings = await writeSpec(engine, service, spec, body.registryAuth, usesPreviousAuth);
  return { changed: true, version: service.Version.Index, attempts, warnings };
}

function getForceUpdate(spec: ServiceSpec): number {
  return spec.TaskTemplate?.ForceUpdate ?? 0;
}

/** Writes a checked spec over the version that was read. @returns the engine's warnings */
async function writeSpec(
  engine: Engine,
  { ID, Spec, Version }: EngineService,
  spec: ServiceSpec,
  registryAuth: string | null | undefined,
  usesPreviousAuth: boolean,
): Promise<string[]> {
  let version = Version.Index;
  if (needsPlacementFirst(Spec, spec)) {
    await engine.updateService(ID, version, withPlacement(Spec));
    const current = await engine.service(ID);
    // The caller reads the service again and repeats its check after this failure.
    if (!isDeepStrictEqual(withPlacement(current.Spec), withPlacement(Spec)))
      throw new CommandFailure('FAILED', 'OUT_OF_SEQUENCE', 'the service was changed meanwhile');
    version = current.Version.Index;
  } else if (usesPreviousAuth)
    return toWarnings(
      (await engine.updateService(ID, version, spec, { registryAuthFrom: 'previous-spec' })).Warnings,
    );
  return toWarnings((await engine.updateService(ID, version, spec, {}, registryAuth)).Warnings);
}

/**
 * POST /services/{id}/update?rollback=previous, which restores the previous spec. If that has no Placement,
 * it is written as an ordinary update instead.
 */
export async function rollBackService(
  engine: Engine,
  body: CommandBodyOf<'RollBackService'>,
  rules: ServiceRules,
): Promise<ServiceWriteResult> {
  return await writeWithRetry(engine, body.service, async (service, attempts) => {
    const { PreviousSpec: previous, Spec, Version } = service;
    if (previous == null)
      throw new CommandFailure('REFUSED', 'NO_PREVIOUS_SPEC', 'the service has no previous spec');
    const missing = await findMissingForRollback(engine, service);
    if (missing.length > 0)
      throw new CommandFailure(
        'REFUSED',
        'NO_PREVIOUS_SPEC',
        `the previous spec needs objects that the swarm no longer has: ${missing.join(', ')}`,
      );
    rules.check(previous, await findHostNetworks(engine, [previous]), body, previous);
    const isNative = hasPlacement(previous);
    const { Warnings } = isNative
      ? await engine.updateService(service.ID, Version.Index, Spec, { rollback: 'previous' })
      : await engine.updateService(service.ID, Version.Index, withPlacement(previous), {
          registryAuthFrom: 'previous-spec',
        });
    return { changed: true, version: Version.Index, attempts, warnings: toWarnings(Warnings) };
  });
}

/** DELETE /services/{id}. A service that is already gone counts as success. */
export async function removeService(
  engine: Engine,
  body: CommandBodyOf<'RemoveService'>,
): Promise<ResultOf<'RemoveService'>> {
  return await removeIfExists('SERVICE_NOT_FOUND', async () =>
    engine.removeService((await readServiceById(engine, body.service)).ID),
  );
}

/** The service with exactly this id or, if there is none, this name. */
async function findServiceByRef(engine: Engine, ref: string): Promise<readonly EngineService[]> {
  if (ref === '') return [];
  const byId = (await engine.serviceList({ id: [ref] })).filter(({ ID }) => ID === ref);
  if (byId.length > 0) return byId;
  return (await engine.serviceList({ name: [ref] })).filter(({ Spec }) => Spec.Name === ref);
}

async function writeWithRetry(
  engine: Engine,
  id: string,
  write: (service: EngineService, attempts: number) => Promise<ServiceWriteResult>,
  cached?: EngineService,
): Promise<ServiceWriteResult> {
  return await retryOnConflict(async (attempts) => {
    const service = attempts === 1 ? cached : undefined;
    return await write(service ?? (await readServiceById(engine, id)), attempts);
  });
}

// The engine also accepts a name or a prefix as an id, which could match a different service.
async function readServiceById(engine: Engine, id: string): Promise<EngineService> {
  const service = await engine.service(id);
  if (service.ID !== id) throw new CommandFailure('FAILED', 'SERVICE_NOT_FOUND', `service ${id} not found`);
  return service;
}

/**
 * Returns the references in the specs that point to the host network, either by name or, in a stored spec, by
 * id.
 */
async function findHostNetworks(engine: Engine, specs: readonly object[]): Promise<ReadonlySet<string>> {
  const names = [...new Set(specs.flatMap(listSpecNetworks))];
  // A missing network is ignored here, because the engine reports it itself.
  const drivers = await Promise.all(
    names.map((name) => (name === 'host' ? name : findNetworkDriver(engine, name))),
  );
  return new Set(names.filter((_, index) => drivers[index] === 'host'));
}

function toWarnings(warnings: string[] | null | undefined): string[] {
  return warnings ?? [];
}
