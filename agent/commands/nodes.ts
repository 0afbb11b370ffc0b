// Executes the node commands on a manager: update, remove and list tasks.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine, EngineNode } from '../engine/engine.ts';
import type { NodeCache } from '../engine/node-cache.ts';
import { retryOnConflict } from '../engine/retry-on-conflict.ts';
import type { ExecutionResult } from './completion.ts';
import { CommandFailure, removeIfExists } from './failure.ts';

/**
 * Reads the node, changes only the requested fields, and writes it with the version that was read. If the
 * node was read a moment ago, as during validation, that version is tried first, but never for a role change
 * or to conclude that nothing needs to change. `version` in the result is the last one read: the one that was
 * overwritten or, if `changed` is false, the current one. `seen` is the node as read after the write.
 */
export async function updateNode(
  engine: Engine,
  body: CommandBodyOf<'UpdateNode'>,
  lastRead: NodeCache,
): Promise<ExecutionResult<'UpdateNode'>> {
  const cached = lastRead.take(body.node);
  let firstAttemptNode = cached && body.role == null && buildDesiredSpec(cached, body) ? cached : undefined;
  return await retryOnConflict(async (attempts) => {
    const node = firstAttemptNode ?? (await readNodeById(engine, body.node));
    firstAttemptNode = undefined;
    const version = node.Version.Index;
    const spec = buildDesiredSpec(node, body);
    if (spec === undefined) return { result: { changed: false, version, attempts }, seen: node };
    lastRead.expectOwnEvent(node.ID);
    try {
      await engine.updateNode(node.ID, version, spec);
      // The write succeeded even if this read fails. The server then reads the node itself.
      const observed = await readNodeById(engine, body.node).catch(() => undefined);
      if (observed) lastRead.cacheNode(observed, true);
      return { result: { changed: true, version, attempts }, seen: observed };
    } catch (error) {
      lastRead.consumeOwnEvent(node.ID);
      throw error;
    }
  });
}

/** DELETE /nodes/{id}. A node that is already gone counts as success. */
export async function removeNode(
  engine: Engine,
  body: CommandBodyOf<'RemoveNode'>,
): Promise<ResultOf<'RemoveNode'>> {
  return await removeIfExists('NODE_NOT_FOUND', async () =>
    engine.removeNode((await readNodeById(engine, body.node)).ID, body.force),
  );
}

/** GET /tasks of one node. */
export async function readTasks(
  engine: Engine,
  body: CommandBodyOf<'ReadTasks'>,
): Promise<ResultOf<'ReadTasks'>> {
  return { tasks: await engine.nodeTasks(body.node) };
}

// The engine also accepts a hostname or a prefix as an id, which could match a different node.
async function readNodeById(engine: Engine, id: string): Promise<EngineNode> {
  const node = await engine.node(id);
  if (node.ID !== id) throw new CommandFailure('FAILED', 'NODE_NOT_FOUND', `node ${id} not found`);
  return node;
}

function buildDesiredSpec(
  { Spec: spec, Version }: EngineNode,
  body: CommandBodyOf<'UpdateNode'>,
): object | undefined {
  if (body.ifVersion != null && body.ifVersion !== Version.Index) return undefined;
  const labels = new Map(Object.entries(spec.Labels));
  for (const key of body.removeLabels) labels.delete(key);
  for (const { key, value } of body.setLabels) labels.set(key, value);
  const role = body.role ?? spec.Role;
  const availability = body.availability ?? spec.Availability;
  const sameLabels =
    labels.size === Object.keys(spec.Labels).length &&
    Object.entries(spec.Labels).every(([key, value]) => labels.get(key) === value);
  const isSame = sameLabels && role === spec.Role && availability === spec.Availability;
  if (isSame && !body.rewrite) return undefined;
  return { ...spec, Role: role, Availability: availability, Labels: Object.fromEntries(labels) };
}
