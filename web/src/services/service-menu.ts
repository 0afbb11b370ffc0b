// The menu of actions on services. What is not possible says why.
import { createElement } from 'react';
import { findActionRefusal } from '../actions/judge.ts';
import { useRequest } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import type { MenuItem } from '../ui/menu.tsx';
import { ServiceActionDialog } from './service-action-dialog.tsx';
import {
  type ServiceActionName,
  type ServiceSeen,
  serviceAction,
  serviceActions,
  whyNotOf,
} from './service-actions.ts';
import { SpecDialog } from './spec-dialog.tsx';

export const useServiceMenu = (services: readonly ServiceSeen[]): (MenuItem | null)[] => {
  const request = useRequest();
  const open = useDialog();
  const whyNot = usePermission()('service:write');
  const item = (name: ServiceActionName): MenuItem => ({
    ...serviceActions[name],
    whyNot:
      whyNot ??
      whyNotOf(name, services) ??
      (name === 'scale' ? null : () => findActionRefusal(serviceAction(name, { request, services }))),
    onChoose: () => open((onClose) => createElement(ServiceActionDialog, { name, services, onClose })),
  });
  const [service] = services;
  const spec: MenuItem = {
    title: 'Edit the specification',
    text: 'Every option that Docker has, as JSON',
    whyNot,
    onChoose: () => service && open((onClose) => createElement(SpecDialog, { service, onClose })),
  };
  return [
    item('scale'),
    item('restart'),
    item('rollBack'),
    ...(services.length === 1 ? [spec] : []),
    null,
    item('remove'),
  ];
};
