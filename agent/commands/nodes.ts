// Carries out what a manager does to nodes: change one, remove one, list its tasks.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine, EngineNode } from '../engine/engine.ts';
import type { LastRead } from '../engine/last-read.ts';
import { writeAgain } from '../engine/write-again.ts';
import type { ExecutionResult } from './completion.ts';
import { CommandFailure, removeIfExists } from './failure.ts';

/**
 * Reads the node, changes what is given and nothing else, writes with the version read. Where it was read a moment ago,
 * as a judgement is, that version is tried first, but not for a role, and never to say that nothing is to do. `version` in the answer is the
 * one that was read last: the one written over, or, with `changed` false, the present one. `seen` is the node as it is
 * then, read after the write.
 */
export async function updateNode(
  engine: Engine,
  body: CommandBodyOf<'UpdateNode'>,
  lastRead: LastRead,
): Promise<ExecutionResult<'UpdateNode'>> {
  const last = lastRead.take(body.node);
  let known = last && body.role == null && wantedSpec(last, body) ? last : undefined;
  return await writeAgain(async (attempts) => {
    const node = known ?? (await nodeOf(engine, body.node));
    known = undefined;
    const version = node.Version.Index;
    const spec = wantedSpec(node, body);
    if (spec === undefined) return { result: { changed: false, version, attempts }, seen: node };
    lastRead.writes(node.ID);
    try {
      await engine.updateNode(node.ID, version, spec);
      // It was written, whatever becomes of this read: without it the server looks by itself.
      const seen = await nodeOf(engine, body.node).catch(() => undefined);
      if (seen) lastRead.one(seen, true);
      return { result: { changed: true, version, attempts }, seen };
    } catch (error) {
      lastRead.isOwnEvent(node.ID);
      throw error;
    }
  });
}

/** DELETE /nodes/{id}. A node that is gone: done. */
export async function removeNode(
  engine: Engine,
  body: CommandBodyOf<'RemoveNode'>,
): Promise<ResultOf<'RemoveNode'>> {
  return await removeIfExists('NODE_NOT_FOUND', async () =>
    engine.removeNode((await nodeOf(engine, body.node)).ID, body.force),
  );
}

/** GET /tasks of one node. */
export async function readTasks(
  engine: Engine,
  body: CommandBodyOf<'ReadTasks'>,
): Promise<ResultOf<'ReadTasks'>> {
  return { tasks: await engine.tasksOf(body.node) };
}

// The engine also takes a hostname or a prefix for an id: another node than the one meant.
async function nodeOf(engine: Engine, id: string): Promise<EngineNode> {
  const node = await engine.node(id);
  if (node.ID !== id) throw new CommandFailure('FAILED', 'NODE_NOT_FOUND', `node ${id} not found`);
  return node;
}

function wantedSpec({ Spec: spec }: EngineNode, body: CommandBodyOf<'UpdateNode'>): object | undefined {
  const labels = new Map(Object.entries(spec.Labels));
  for (const key of body.removeLabels) labels.delete(key);
  for (const { key, value } of body.setLabels) labels.set(key, value);
  const role = body.role ?? spec.Role;
  const availability = body.availability ?? spec.Availability;
  const sameLabels =
    labels.size === Object.keys(spec.Labels).length &&
    Object.entries(spec.Labels).every(([key, value]) => labels.get(key) === value);
  if (sameLabels && role === spec.Role && availability === spec.Availability) return undefined;
  return { ...spec, Role: role, Availability: availability, Labels: Object.fromEntries(labels) };
}
