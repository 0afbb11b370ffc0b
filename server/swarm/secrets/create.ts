// createSecret and createConfig: the value lives in memory from the caller to the engine, and nowhere else.
// https://docs.docker.com/engine/swarm/secrets/ https://docs.docker.com/engine/swarm/configs/
import * as z from 'zod';
import { defineAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { Failure } from '../../platform/failure.ts';
import { findCluster, getWritableCluster } from '../clusters/find.ts';
import { canQueryManager, type ObjectDeps } from '../clusters/managers/query-manager.ts';
import { labelsInputSchema } from '../nodes/labels.ts';
import { makeKept } from './make.ts';
import { type KeptKind, keptKinds, keptName, readKept } from './secret-or-config.ts';
import { withValue } from './value.ts';

const plugin = optional(z.string().trim().min(1).max(255));
const fields = z.object({
  cluster: z.string().min(1),
  name: keptName,
  labels: labelsInputSchema,
  /** Of secrets alone. */
  driver: plugin,
  templateDriver: plugin,
});

export const createKeptAction = (deps: ObjectDeps, kind: KeptKind) => {
  const { singular, most } = keptKinds[kind];
  return defineAction({
    name: `create${singular.charAt(0).toUpperCase()}${singular.slice(1)}`,
    permission: `${singular}:write`,
    input: withValue(fields, most),
    secrets: ['value'],
    namedTargets: ({ name }) => [{ kind, name }],
    resolve: async ({ cluster, name, labels, driver, templateDriver }, requester) => {
      findCluster(deps.clusters, cluster, deps.scopeOf, requester);
      return {
        clusterId: cluster,
        plan: { cluster, name, labels, driver, templateDriver },
        targets: [{ kind, id: null, name }],
        locks: [`${singular}:${cluster}:${name}`],
      };
    },
    isReachable: ({ cluster }) => canQueryManager(deps, cluster),
    validate: async ({ cluster, name }) => {
      getWritableCluster(deps, cluster);
      const { kept } = await readKept(deps, kind, cluster, true);
      if (kept.some((each) => each.name === name))
        throw new Failure(
          'NAME_TAKEN',
          `the name ${name} is taken by another ${singular}`,
          'choose another name; a value cannot be changed',
        );
    },
    execute: (run, plan) => run.forEachTarget((target) => makeKept(deps, kind, run, target, plan)),
  });
};
