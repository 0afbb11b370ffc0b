// The menu of actions on services. Disabled items show the reason.
import { createElement } from 'react';
import { findActionRefusal } from '../actions/find-action-refusal.ts';
import { useRequest } from '../live/live.tsx';
import { useDataActions } from '../local-data/data-actions.tsx';
import { toServicePlace } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import type { MenuItem } from '../ui/menu.tsx';
import { ServiceActionDialog } from './service-action-dialog.tsx';
import {
  buildServiceAction,
  findServiceActionBlocker,
  type ServiceActionName,
  type ServiceSummary,
  serviceActions,
} from './service-actions.ts';
import { SpecDialog } from './spec-dialog.tsx';

export const useServiceMenu = (services: readonly ServiceSummary[]): (MenuItem | null)[] => {
  const request = useRequest();
  const openDialog = useDialog();
  const permissionError = usePermission()('service:write', ...services.map(toServicePlace));
  const createItem = (name: ServiceActionName): MenuItem => ({
    ...serviceActions[name],
    disabledReason:
      permissionError ??
      findServiceActionBlocker(name, services) ??
      (name === 'scale' ? null : () => findActionRefusal(buildServiceAction(name, { request, services }))),
    onChoose: () => openDialog((onClose) => createElement(ServiceActionDialog, { name, services, onClose })),
  });
  const [service] = services;
  const listDataActions = useDataActions();
  const editSpecItem: MenuItem = {
    title: 'Edit the specification',
    text: 'Every option that Docker has, as JSON',
    disabledReason: permissionError,
    onChoose: () => service && openDialog((onClose) => createElement(SpecDialog, { service, onClose })),
  };
  return [
    createItem('scale'),
    createItem('restart'),
    createItem('rollBack'),
    ...(service && services.length === 1 ? [editSpecItem, null, ...listDataActions(service)] : []),
    null,
    createItem('remove'),
  ];
};
