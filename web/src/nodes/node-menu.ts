// The menu of actions on nodes. The server says what is possible when it opens.
import { createElement } from 'react';
import { findActionRefusal } from '../actions/judge.ts';
import { useAsk } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import type { MenuItem } from '../ui/menu.tsx';
import { NodeActionDialog } from './node-action-dialog.tsx';
import { type NodeActionName, nodeAction, nodeActions, whyNotOf } from './node-actions.ts';
import type { NodeSeen } from './state.ts';

const order: readonly (NodeActionName | null)[] = [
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

export const useNodeMenu = (nodes: readonly NodeSeen[]): (MenuItem | null)[] => {
  const ask = useAsk();
  const open = useDialog();
  const permission = usePermission();
  return order.map((name) => {
    if (name === null) return null;
    const { title, text, permission: needed, isRisky } = nodeActions[name];
    // Force is a choice of the dialog: without it, removing a node that is up would look impossible.
    const options = isRisky ? { force: true } : {};
    return {
      title,
      text,
      isRisky,
      whyNot:
        permission(needed) ??
        whyNotOf(name, nodes) ??
        (() => findActionRefusal(nodeAction(name, { ask, nodes, options }))),
      onChoose: () => open((onClose) => createElement(NodeActionDialog, { name, nodes, onClose })),
    };
  });
};
