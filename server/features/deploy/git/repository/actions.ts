// The actions that add, update and remove git repositories.
import * as z from 'zod';
import type { Requester } from '../../../../audit/actor.ts';
import { defineAction } from '../../../../operations/action.ts';
import { runSingleTarget } from '../../../../operations/action-result.ts';
import { getRequester } from '../../../../operations/child.ts';
import { defineMutation } from '../../../../operations/mutation.ts';
import type { Operation, Warning } from '../../../../operations/operation.ts';
import { Failure, interrupted, nameTaken } from '../../../../platform/failure.ts';
import { uuidv7 } from '../../../../platform/ids.ts';
import { referenceSchema } from '../../../../platform/reference-schema.ts';
import type { ClusterDeps } from '../../../../swarm/clusters/deps.ts';
import { findCluster } from '../../../../swarm/clusters/find.ts';
import { applyUpdate, listChanges } from './apply-update.ts';
import { findRepository } from './find.ts';
import {
  type RepositoryUpdate,
  repositoryNameSchema,
  repositoryUrlSchema,
  secretFields,
  settingFields,
  updateFields,
  updateSecretFields,
} from './input.ts';
import { repositoryRemoved } from './poller.ts';
import type { RepositoryService } from './repositories.ts';
import { getRepositoryLock } from './repository.ts';
import { predictSave, saveRepository } from './save-repository.ts';
import { initialStatus, type StoredRepository, toRepository } from './store.ts';

export type RepositoryDeps = Pick<ClusterDeps, 'clusters' | 'scopeOf' | 'clock'> & {
  repositories: RepositoryService;
};
export type PendingUpdate = { before: StoredRepository; after: StoredRepository };
/** The update is sealed, because plans are stored in the database. */
type SavePlan = { id: string; sealed: string };

const maxRepositories = 200;
const defaultIntervalSeconds = 60;
const referenceFields = { cluster: referenceSchema, repository: referenceSchema };
const checkedFields = ['url', 'branch', 'hostKeys', 'caCertificate', 'variables'] as const;
const contentFields: ReadonlySet<string> = new Set(['url', 'branch', 'variables']);

const toTarget = (name: string) => ({ kind: 'REPOSITORY', name });

const sealUpdate = ({ repositories }: RepositoryDeps, id: string, update: RepositoryUpdate): SavePlan => ({
  id,
  sealed: repositories.seal.encrypt(JSON.stringify(update), `plan ${id}`),
});

const unsealUpdate = ({ repositories }: RepositoryDeps, { id, sealed }: SavePlan): RepositoryUpdate => {
  const json = repositories.seal.decrypt(sealed, `plan ${id}`);
  if (json === null) throw interrupted('the server’s key has changed since');
  return JSON.parse(json);
};

const requireStored = ({ repositories }: RepositoryDeps, id: string): StoredRepository => {
  const stored = repositories.getStored(id);
  if (!stored) throw repositoryRemoved();
  return stored;
};

/** Plain HTTP reaches the server's own machine, where an engine may listen without authentication. */
const checkPlainHttp = ({ scopeOf }: RepositoryDeps, url: string | null, requester: Requester): void => {
  if (url?.startsWith('http:') && scopeOf(requester) !== null)
    throw new Failure(
      'FORBIDDEN',
      'your key is limited to some clusters, so it may not use plain HTTP to the server’s own machine',
      'use HTTPS or SSH',
    );
};

const resolveRepository = (
  deps: RepositoryDeps,
  cluster: string,
  reference: string,
  requester: Requester,
) => {
  const clusterId = findCluster(deps.clusters, cluster, deps.scopeOf, requester).id;
  const { id, name } = findRepository(deps.repositories, [clusterId], reference);
  return {
    id,
    resolved: { clusterId, targets: [{ ...toTarget(name), id }], locks: [getRepositoryLock(id)] },
  };
};

export const addRepositoryMutation = defineMutation(
  'addRepository',
  'repository:write',
  z.object({
    cluster: referenceSchema,
    name: repositoryNameSchema,
    url: repositoryUrlSchema,
    ...settingFields,
  }),
);

export const addRepositoryAction = (deps: RepositoryDeps) => {
  const { repositories } = deps;
  const createRepository = (
    plan: SavePlan & { clusterId: string; name: string; url: string },
    { actor }: Operation,
  ) => {
    const { id, clusterId, name, url } = plan;
    const empty = { branch: null, username: null, caCertificate: null, hostKeys: [], secrets: null };
    const defaults = { intervalSeconds: defaultIntervalSeconds, status: initialStatus };
    return applyUpdate(
      { id, clusterId, name, url, createdAt: deps.clock.now(), createdById: actor.id, ...empty, ...defaults },
      unsealUpdate(deps, plan),
    );
  };
  return defineAction({
    ...addRepositoryMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    secrets: secretFields,
    namedTargets: ({ name }) => [toTarget(name)],
    resolve: async ({ cluster, name, ...settings }, requester) => {
      const clusterId = findCluster(deps.clusters, cluster, deps.scopeOf, requester).id;
      checkPlainHttp(deps, settings.url, requester);
      const id = uuidv7();
      const update = {
        ...settings,
        unsetVariables: [],
        rotateDeployKey: false,
        rotateWebhookSecret: false,
        webhookSecret: null,
      };
      return {
        clusterId,
        plan: { ...sealUpdate(deps, id, update), clusterId, name, url: settings.url },
        targets: [{ ...toTarget(name), id }],
        locks: [`repository-name:${clusterId}:${name.toLowerCase()}`, getRepositoryLock(id)],
      };
    },
    validate: async (plan, operation) => {
      if (
        repositories.list(plan.clusterId).some(({ name }) => name.toLowerCase() === plan.name.toLowerCase())
      )
        throw nameTaken(plan.name, 'repository');
      if (repositories.list().length >= maxRepositories)
        throw new Failure(
          'TOO_MANY',
          `there are already ${maxRepositories} repositories, which is the limit`,
        );
      await createRepository(plan, operation);
      return undefined;
    },
    execute: (run, plan) =>
      runSingleTarget(run, async () => {
        // An earlier server process may have saved it.
        if (repositories.get(plan.id)) return null;
        const { skipCheck } = unsealUpdate(deps, plan);
        return saveRepository(repositories, run, {
          before: null,
          after: await createRepository(plan, run.operation),
          skipCheck,
        });
      }),
  });
};

export const updateRepositoryMutation = defineMutation(
  'updateRepository',
  'repository:write',
  z.object({ ...referenceFields, ...updateFields }),
);

/** @param predictEffects returns the warnings about the stacks that follow the repository. */
export const updateRepositoryAction = (
  deps: RepositoryDeps,
  predictEffects: (operation: Operation, update: PendingUpdate) => Promise<Warning[]>,
) =>
  defineAction({
    ...updateRepositoryMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    secrets: updateSecretFields,
    namedTargets: ({ repository }) => [toTarget(repository)],
    resolve: async ({ cluster, repository, ...update }, requester) => {
      const { id, resolved } = resolveRepository(deps, cluster, repository, requester);
      checkPlainHttp(deps, update.url, requester);
      return { ...resolved, plan: sealUpdate(deps, id, update) };
    },
    validate: async (plan, operation) => {
      const before = requireStored(deps, plan.id);
      const update = unsealUpdate(deps, plan);
      const unknown = update.unsetVariables.find(
        (name) => !toRepository(before).variableNames.includes(name),
      );
      if (unknown !== undefined) throw new Failure('NOT_FOUND', `${before.name} has no variable ${unknown}`);
      const after = await applyUpdate(before, update);
      const changes = listChanges(before, after);
      const fields = checkedFields.filter((field) =>
        changes.some(({ path }) => path.split('.')[0] === field),
      );
      if (fields.length > 0)
        await deps.repositories.checkChange({
          kind: 'update',
          fields,
          repository: toRepository(before),
          requester: getRequester(operation),
        });
      const changesContent = fields.some((field) => contentFields.has(field));
      const saved = operation.dryRun
        ? await predictSave(deps.repositories, { before, after, skipCheck: update.skipCheck })
        : after;
      return { warnings: changesContent ? await predictEffects(operation, { before, after: saved }) : [] };
    },
    execute: (run, plan) =>
      runSingleTarget(run, async () => {
        const before = requireStored(deps, plan.id);
        const update = unsealUpdate(deps, plan);
        const after = await applyUpdate(before, update);
        return saveRepository(deps.repositories, run, { before, after, skipCheck: update.skipCheck });
      }),
  });

export const removeRepositoryMutation = defineMutation(
  'removeRepository',
  'repository:write',
  z.object(referenceFields),
);

export const removeRepositoryAction = (deps: RepositoryDeps) =>
  defineAction({
    ...removeRepositoryMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ repository }) => [toTarget(repository)],
    resolve: async ({ cluster, repository }, requester) => {
      const { id, resolved } = resolveRepository(deps, cluster, repository, requester);
      return { ...resolved, plan: { id } };
    },
    validate: async ({ id }, operation) => {
      const repository = toRepository(requireStored(deps, id));
      await deps.repositories.checkChange({ kind: 'remove', repository, requester: getRequester(operation) });
      return undefined;
    },
    execute: (run, { id }) => run.forEachTarget(() => deps.repositories.remove(id)),
  });
