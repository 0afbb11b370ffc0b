// Actions that control a running maintenance.
import {
  CancelOperationDocument,
  PauseMaintenanceDocument,
  ProceedMaintenanceDocument,
  ResumeMaintenanceDocument,
} from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import type { RequestFn } from '../live/transport.ts';
import { names } from '../ui/words.ts';
import type { NodeProgress } from './waiting.ts';

const permission = 'maintenance:run';

export const pauseMaintenanceAction = (ask: RequestFn, operation: string): Action =>
  createAction(
    ask,
    PauseMaintenanceDocument,
    { operation },
    {
      title: 'Pause',
      subject: 'the maintenance',
      permission,
      meaning: 'Nodes in progress are finished. No more are started.',
    },
  );

export const resumeMaintenanceAction = (ask: RequestFn, operation: string): Action =>
  createAction(
    ask,
    ResumeMaintenanceDocument,
    { operation },
    {
      title: 'Resume',
      subject: 'the maintenance',
      permission,
      meaning: 'Skep continues with the next nodes.',
    },
  );

/**
 * @param nodes the nodes displayed as waiting. They are listed explicitly so that a node that started waiting
 * since then does not continue.
 */
export const continueMaintenanceAction = (
  ask: RequestFn,
  operation: string,
  nodes: readonly NodeProgress[],
): Action =>
  createAction(
    ask,
    ProceedMaintenanceDocument,
    { operation, nodes: nodes.map(({ id }) => id) },
    {
      title: 'Continue',
      subject: `with ${names(
        nodes.map(({ name }) => name),
        'node',
      )}`,
      meaning: 'Your work there is done. Skep waits until the node is Ready, and then activates it again.',
      permission,
    },
  );

export const cancelMaintenanceAction = (ask: RequestFn, operation: string): Action =>
  createAction(
    ask,
    CancelOperationDocument,
    { id: operation },
    {
      title: 'Stop',
      subject: 'the maintenance',
      permission: 'operation:cancel',
      meaning: 'Nodes in progress get their availability back. Other nodes do not change.',
    },
  );
