// What can be done with services that are there.
import {
  RemoveServiceDocument,
  RollbackServiceDocument,
  ScaleServiceDocument,
  type ServiceSummaryFragment,
  UpdateServiceDocument,
} from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import { combineActions } from '../actions/several.ts';
import type { RequestFn } from '../live/transport.ts';
import { names, plural } from '../ui/words.ts';

export type ServiceSeen = ServiceSummaryFragment;
export type ServiceActionName = 'scale' | 'restart' | 'rollBack' | 'remove';

export const serviceActions: Record<ServiceActionName, { title: string; text?: string; isRisky?: boolean }> =
  {
    scale: { title: 'Scale' },
    restart: { title: 'Restart', text: 'Replaces all tasks, as its update policy says' },
    rollBack: { title: 'Roll back', text: 'To the version before this one' },
    remove: { title: 'Remove', isRisky: true },
  };

/** Each is asked for by itself. */
const maxAtOnce = 20;

/** Why it cannot be asked for at all. Null: the server is to say. */
export const whyNotOf = (name: ServiceActionName, services: readonly ServiceSeen[]): string | null => {
  if (services.length > maxAtOnce) return `Select at most ${maxAtOnce} services`;
  const others = services.filter(({ mode }) => mode !== 'REPLICATED');
  if (name === 'scale' && others.length > 0)
    return `One task for each node: ${names(
      others.map((service) => service.name),
      'service',
    )}`;
  if (name === 'rollBack' && services.some(({ canRollBack }) => !canRollBack))
    return 'There is no version before this one';
  return null;
};

export const serviceAction = (
  name: ServiceActionName,
  {
    request,
    services,
    replicas = new Map(),
  }: { request: RequestFn; services: readonly ServiceSeen[]; replicas?: ReadonlyMap<string, number> },
): Action => {
  const subject = names(
    services.map((service) => service.name),
    'service',
  );
  const { title } = serviceActions[name];
  const about = { title, subject, permission: 'service:write' };
  const inputs = services.map(({ clusterId, id }) => ({ cluster: clusterId, service: id }));
  if (name === 'scale')
    return createAction(
      request,
      ScaleServiceDocument,
      {
        cluster: services[0]?.clusterId ?? '',
        services: services.map(({ id, replicas: now }) => ({
          service: id,
          replicas: replicas.get(id) ?? now ?? 1,
        })),
      },
      { ...about, meaning: 'Starts or stops tasks to reach this number.' },
    );
  if (name === 'restart') {
    const all = { ...about, meaning: 'Replaces all tasks, as the update policy says.' };
    return combineActions(
      inputs.map((input) =>
        createAction(request, UpdateServiceDocument, { ...input, forceUpdate: true }, all),
      ),
      all,
    );
  }
  if (name === 'rollBack') {
    const all = { ...about, meaning: 'Brings the version before this one back. Docker keeps only one.' };
    return combineActions(
      inputs.map((input) => createAction(request, RollbackServiceDocument, input, all)),
      all,
    );
  }
  const all = {
    ...about,
    meaning: 'Stops all its tasks. Volumes, networks, secrets and configs stay.',
    confirm: services.length === 1 ? subject : plural(services.length, 'service'),
  };
  return combineActions(
    inputs.map((input) => createAction(request, RemoveServiceDocument, input, all)),
    all,
  );
};
