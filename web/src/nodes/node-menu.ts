// The menu of actions on nodes. When it opens, dry runs determine which actions are possible.
import { createElement } from 'react';
import { findActionRefusal } from '../actions/find-action-refusal.ts';
import { useRequest } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import type { MenuItem } from '../ui/menu.tsx';
import { NodeActionDialog } from './node-action-dialog.tsx';
import { createNodeAction, findNodeActionBlocker, type NodeActionName, nodeActions } from './node-actions.ts';
import type { NodeSummary } from './state.ts';

const menuOrder: readonly (NodeActionName | null)[] = [
  'activate',
  'pause',
  'drain',
  null,
  'promote',
  'demote',
  null,
  'decommission',
  'remove',
];

export const useNodeMenu = (nodes: readonly NodeSummary[]): (MenuItem | null)[] => {
  const request = useRequest();
  const openDialog = useDialog();
  const checkPermission = usePermission();
  return menuOrder.map((name) => {
    if (name === null) return null;
    const { title, text, permission: requiredPermission, isRisky } = nodeActions[name];
    // The dry run uses force because the dialog offers it. Otherwise, removing a node that is up would appear
    // impossible.
    const options = isRisky ? { force: true } : {};
    return {
      title,
      text,
      isRisky,
      disabledReason:
        checkPermission(requiredPermission) ??
        findNodeActionBlocker(name, nodes) ??
        (() => findActionRefusal(createNodeAction(name, { request, nodes, options }))),
      onChoose: () => openDialog((onClose) => createElement(NodeActionDialog, { name, nodes, onClose })),
    };
  });
};
