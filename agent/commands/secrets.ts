// Executes the commands for secrets and configs on a manager: list, create, update, compare and remove.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine, SecretOrConfigKind } from '../engine/engine.ts';
import { CommandFailure, removeIfExists } from './failure.ts';

/** Lists secrets or configs without their values, and the ones that each service uses. */
export async function readSecretsOrConfigs(
  engine: Engine,
  kind: SecretOrConfigKind,
  { withoutServices }: CommandBodyOf<'ReadSecrets'> | CommandBodyOf<'ReadConfigs'>,
): Promise<ResultOf<'ReadSecrets' | 'ReadConfigs'>> {
  const [objects, services] = await Promise.all([
    engine.listSecretsOrConfigs(kind),
    withoutServices ? [] : engine.serviceReferences(),
  ]);
  return {
    kept: objects.map(({ ID, Version, CreatedAt, UpdatedAt, Spec }) => ({
      id: ID,
      version: Version.Index,
      createdAt: CreatedAt,
      updatedAt: UpdatedAt,
      name: Spec.Name,
      labels: Spec.Labels ?? {},
      ...(Spec.Templating?.Name && { templateDriver: Spec.Templating.Name }),
    })),
    services: services.map(({ ID, Spec }) => {
      const { Secrets, Configs } = Spec.TaskTemplate?.ContainerSpec ?? {};
      const used =
        kind === 'secrets'
          ? (Secrets ?? []).map(({ SecretID, File }) => ({ id: SecretID, file: File?.Name ?? null }))
          : (Configs ?? []).map(({ ConfigID, File }) => ({ id: ConfigID, file: File?.Name ?? null }));
      return { id: ID, name: Spec.Name, uses: used };
    }),
  };
}

/** GET /configs/{id}. */
export async function readConfigData(engine: Engine, id: string): Promise<ResultOf<'ReadConfigData'>> {
  const { Spec } = await engine.readConfigData(id);
  return { data: Spec.Data ?? '', templateDriver: Spec.Templating?.Name || null };
}

/** POST /secrets/create or POST /configs/create. The value goes to the engine and nowhere else. */
export async function createSecretOrConfig(
  engine: Engine,
  kind: SecretOrConfigKind,
  body: CommandBodyOf<'CreateSecret'> | CommandBodyOf<'CreateConfig'>,
): Promise<ResultOf<'CreateSecret' | 'CreateConfig'>> {
  const { ID } = await engine.createSecretOrConfig(kind, {
    Name: body.name,
    Data: body.value,
    Labels: Object.fromEntries(body.labels.map(({ key, value }) => [key, value])),
    ...body.spec,
  });
  return { id: ID };
}

/** POST /secrets/{id}/update or POST /configs/{id}/update. The engine refuses a changed value. */
export async function updateSecretOrConfig(
  engine: Engine,
  kind: SecretOrConfigKind,
  body: CommandBodyOf<'UpdateSecret'> | CommandBodyOf<'UpdateConfig'>,
): Promise<ResultOf<'UpdateSecret' | 'UpdateConfig'>> {
  const found = (await engine.listSecretsOrConfigs(kind)).find(({ ID }) => ID === body.id);
  if (!found) throw new CommandFailure('FAILED', 'NOT_FOUND', `${kind.slice(0, -1)} ${body.id} not found`);
  await engine.updateSecretOrConfig(kind, found.ID, found.Version.Index, { ...body.spec, Data: body.value });
  return { changed: true };
}

/**
 * Compares a value with the stored one. Engines never return a secret, but they refuse an update with a
 * different value before they check its version. So with a version that no object has, a version error means
 * that the value is the same, and nothing is ever written.
 */
export async function compareSecretOrConfig(
  engine: Engine,
  kind: SecretOrConfigKind,
  { id, spec, value }: CommandBodyOf<'CompareSecret'> | CommandBodyOf<'CompareConfig'>,
): Promise<ResultOf<'CompareSecret' | 'CompareConfig'>> {
  try {
    await engine.updateSecretOrConfig(kind, id, 0, { ...spec, Data: value });
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    if (error.message.includes('only updates to Labels are allowed')) return { isSame: false };
    if (error.code !== 'OUT_OF_SEQUENCE') throw error;
  }
  return { isSame: true };
}

/** DELETE /secrets/{id} or DELETE /configs/{id}. An object that is already gone counts as success. */
export async function removeSecretOrConfig(
  engine: Engine,
  kind: SecretOrConfigKind,
  id: string,
): Promise<ResultOf<'RemoveSecret' | 'RemoveConfig'>> {
  return await removeIfExists('NOT_FOUND', async () => engine.removeSecretOrConfig(kind, id));
}
