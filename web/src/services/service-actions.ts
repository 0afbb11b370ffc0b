// Actions on existing services.
import {
  RemoveServiceDocument,
  RollbackServiceDocument,
  ScaleServiceDocument,
  type ServiceSummaryFragment,
  UpdateServiceDocument,
} from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import { combineActions } from '../actions/combine-actions.ts';
import type { RequestFn } from '../live/transport.ts';
import { toServicePlace } from '../session/grants.ts';
import { formatItemNames, plural } from '../ui/format.ts';

export type ServiceSummary = ServiceSummaryFragment;
export type ServiceActionName = 'scale' | 'restart' | 'rollBack' | 'remove';

export const serviceActions: Record<ServiceActionName, { title: string; text?: string; isRisky?: boolean }> =
  {
    scale: { title: 'Scale' },
    restart: { title: 'Restart', text: 'Replaces all tasks, as its update policy says' },
    rollBack: { title: 'Roll back', text: 'To the version before this one' },
    remove: { title: 'Remove', isRisky: true },
  };

/** The actions on local data that the search offers. */
export const dataActions = { pin: { title: 'Pin' }, unpin: { title: 'Unpin' }, move: { title: 'Move' } };

/** @returns null unless the service is pinned. */
export const formatPinnedHosts = ({ pin }: ServiceSummary): string | null =>
  pin && formatItemNames(pin.hosts, 'host');

/** The selection is limited because each service needs its own request. */
const maxSelectedServices = 20;

/**
 * Returns why the action does not apply to these services. If null, the server decides whether it is
 * possible.
 */
export const findServiceActionBlocker = (
  name: ServiceActionName,
  services: readonly ServiceSummary[],
): string | null => {
  if (services.length > maxSelectedServices) return `Select at most ${maxSelectedServices} services`;
  const nonReplicated = services.filter(({ mode }) => mode !== 'REPLICATED');
  if (name === 'scale' && nonReplicated.length > 0)
    return `One task for each node: ${formatItemNames(nonReplicated, 'service')}`;
  if (name === 'rollBack' && services.some(({ canRollBack }) => !canRollBack))
    return 'There is no version before this one';
  return null;
};

export const buildServiceAction = (
  name: ServiceActionName,
  {
    request,
    services,
    replicas = new Map(),
  }: { request: RequestFn; services: readonly ServiceSummary[]; replicas?: ReadonlyMap<string, number> },
): Action => {
  const subject = formatItemNames(services, 'service');
  const { title } = serviceActions[name];
  const common = { title, subject, places: services.map(toServicePlace) };
  const inputs = services.map(({ clusterId, id }) => ({ cluster: clusterId, service: id }));
  if (name === 'scale')
    return createAction(
      request,
      ScaleServiceDocument,
      {
        cluster: services[0]?.clusterId ?? '',
        services: services.map(({ id, replicas: current }) => ({
          service: id,
          replicas: replicas.get(id) ?? current ?? 1,
        })),
      },
      { ...common, meaning: 'Starts or stops tasks to reach this number.' },
    );
  if (name === 'restart') {
    const details = { ...common, meaning: 'Replaces all tasks, as the update policy says.' };
    return combineActions(
      inputs.map((input) =>
        createAction(request, UpdateServiceDocument, { ...input, forceUpdate: true }, details),
      ),
      details,
    );
  }
  if (name === 'rollBack') {
    const details = { ...common, meaning: 'Restores the spec before the last change.' };
    return combineActions(
      inputs.map((input) => createAction(request, RollbackServiceDocument, input, details)),
      details,
    );
  }
  const details = {
    ...common,
    meaning: 'Stops all its tasks. Volumes, networks, secrets and configs stay.',
    confirm: services.length === 1 ? subject : plural(services.length, 'service'),
  };
  return combineActions(
    inputs.map((input) => createAction(request, RemoveServiceDocument, input, details)),
    details,
  );
};
