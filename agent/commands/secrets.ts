// Carries out what a manager does with secrets and configs: list them with who uses them, create one, remove one.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine, Kept } from '../engine/engine.ts';
import { CommandFailure, removeIfExists } from './failure.ts';

/** GET /secrets or GET /configs without any value, and of the services which of them they use. */
export async function readKept(
  engine: Engine,
  kind: Kept,
  { withoutServices }: CommandBodyOf<'ReadSecrets'> | CommandBodyOf<'ReadConfigs'>,
): Promise<ResultOf<'ReadSecrets' | 'ReadConfigs'>> {
  const [kept, services] = await Promise.all([
    engine.kept(kind),
    withoutServices ? [] : engine.usingServices(),
  ]);
  return {
    kept: kept.map(({ ID, Version, CreatedAt, UpdatedAt, Spec }) => ({
      id: ID,
      version: Version.Index,
      createdAt: CreatedAt,
      updatedAt: UpdatedAt,
      name: Spec.Name,
      labels: Spec.Labels ?? {},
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

/** POST /secrets/create or POST /configs/create. The value goes to the engine and nowhere else. */
export async function createKept(
  engine: Engine,
  kind: Kept,
  body: CommandBodyOf<'CreateSecret'> | CommandBodyOf<'CreateConfig'>,
): Promise<ResultOf<'CreateSecret' | 'CreateConfig'>> {
  const { ID } = await engine.createKept(kind, {
    Name: body.name,
    Data: body.value,
    Labels: Object.fromEntries(body.labels.map(({ key, value }) => [key, value])),
    ...body.spec,
  });
  return { id: ID };
}

/** POST /secrets/{id}/update or POST /configs/{id}/update. The engine refuses another value. */
export async function updateKept(
  engine: Engine,
  kind: Kept,
  body: CommandBodyOf<'UpdateSecret'> | CommandBodyOf<'UpdateConfig'>,
): Promise<ResultOf<'UpdateSecret' | 'UpdateConfig'>> {
  const found = (await engine.kept(kind)).find(({ ID }) => ID === body.id);
  if (!found) throw new CommandFailure('FAILED', 'NOT_FOUND', `${kind.slice(0, -1)} ${body.id} not found`);
  await engine.updateKept(kind, found.ID, found.Version.Index, { ...body.spec, Data: body.value });
  return { changed: true };
}

/**
 * Engines give out no secret, but refuse an update with another value, and do so before they look at its version. With a
 * version that no object has, the other refusal means the same value, and nothing is ever written.
 */
export async function compareKept(
  engine: Engine,
  kind: Kept,
  { id, spec, value }: CommandBodyOf<'CompareSecret'> | CommandBodyOf<'CompareConfig'>,
): Promise<ResultOf<'CompareSecret' | 'CompareConfig'>> {
  try {
    await engine.updateKept(kind, id, 0, { ...spec, Data: value });
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    if (error.message.includes('only updates to Labels are allowed')) return { isSame: false };
    if (error.code !== 'OUT_OF_SEQUENCE') throw error;
  }
  return { isSame: true };
}

/** DELETE /secrets/{id} or DELETE /configs/{id}. One that is gone: done. */
export async function removeKept(
  engine: Engine,
  kind: Kept,
  id: string,
): Promise<ResultOf<'RemoveSecret' | 'RemoveConfig'>> {
  return await removeIfExists('NOT_FOUND', async () => engine.removeKept(kind, id));
}
