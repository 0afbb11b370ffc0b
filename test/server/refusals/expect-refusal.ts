// Asserts what all refusals have in common: the dry run and the real run agree, nothing changes, and the
// audit log contains the intent and the outcome.
import { expect } from 'vitest';
import { type EngineApi, readSwarmSettings } from '../../support/engine-api.ts';
import type { Perform, PerformResult } from '../../support/perform.ts';
import type { System } from '../../support/system.ts';
import { readAuditRecords } from '../../support/transcript.ts';

/**
 * Reads all engine state that a refused call could have changed. State that an engine does not return is left
 * empty.
 */
export const snapshotEngines = (engines: readonly EngineApi[]): Promise<unknown> =>
  Promise.all(
    engines.map(async (engine) => {
      const info = await engine.get('/info').catch(() => null);
      const { LocalNodeState, NodeID, ControlAvailable } = info?.Swarm ?? {};
      const set = ControlAvailable ? await readSwarmSettings(engine).catch(() => null) : null;
      return { LocalNodeState, NodeID, ControlAvailable, set };
    }),
  );

/** A cheaper snapshot that reads only the swarm settings from managers. */
const snapshotManagers = (engines: readonly EngineApi[]): Promise<unknown> =>
  Promise.all(engines.map((engine) => readSwarmSettings(engine).catch(() => null)));

/** Picks the validation result, without the fields that differ between calls. */
const toValidationResult = ({
  state,
  failure,
  guards,
  warnings,
  impact,
  targets,
  overrides,
}: PerformResult) => ({
  state,
  failure,
  guards,
  // Only a dry run has this warning, while a concurrent case holds the same lock.
  warnings: warnings.filter(({ code }: { code: string }) => code !== 'WAITS_FOR_OPERATION'),
  impact,
  targets,
  overrides,
});

/**
 * Runs a mutation as a dry run and then for real, and asserts that both are refused.
 * @param managers the engines whose state is compared before and after.
 * @returns the refused operation.
 */
export const expectRefusal = async (
  { graphql }: Pick<System, 'graphql'>,
  perform: Perform,
  managers: readonly EngineApi[],
  {
    mutation,
    code,
    input,
    recorded,
  }: { mutation: string; code: string; input: Record<string, unknown>; recorded?: Record<string, unknown> },
): Promise<PerformResult> => {
  const before = await snapshotManagers(managers);
  const dryRun = await perform(mutation, { ...input, dryRun: true });
  const reason = `is refused with ${code}`;
  const refused = await perform(mutation, { ...input, reason });
  expect(await snapshotManagers(managers)).toEqual(before);

  expect(refused).toMatchObject({ state: 'REFUSED', failure: { code } });
  expect(refused.failure.message).not.toBe('');
  expect(refused.observedAt).toBeNull();
  expect(refused.endedAt).not.toBeNull();
  for (const secret of Object.values(refused.payload)) expect(secret).toBeNull();
  expect(toValidationResult(dryRun)).toEqual(toValidationResult(refused));

  const records = await readAuditRecords(graphql, { operation: refused.id });
  expect(records.map(({ phase }) => phase)).toEqual(['INTENT', 'OUTCOME']);
  const targets = refused.targets.map(({ kind, id, name }: any) => ({ kind, id, name }));
  for (const record of records)
    expect(record).toMatchObject({ action: mutation, reason, actor: { kind: 'API_KEY' }, targets });
  expect(records[0]).toMatchObject({ outcome: null, failure: null });
  // Audit records never contain a password, the value of a secret or config, or a URL, which may include a
  // secret.
  const redactedInput = Object.fromEntries(
    Object.entries(input).map(([name, value]) => [
      name,
      ['value', 'url', 'password'].includes(name) ? '[redacted]' : value,
    ]),
  );
  expect(records[0]?.input).toMatchObject(JSON.parse(JSON.stringify({ ...redactedInput, ...recorded })));
  const { message } = refused.failure;
  expect(records[1]).toMatchObject({ outcome: 'REFUSED', failure: { code, message }, changes: [] });

  expect(await readAuditRecords(graphql, { operation: dryRun.id })).toEqual([]);
  const { operation } = await graphql('query($id: ID!) { operation(id: $id) { id } }', { id: dryRun.id });
  expect(operation).toBeNull();
  return refused;
};
