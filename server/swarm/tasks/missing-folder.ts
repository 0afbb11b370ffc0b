// Advises on a bind mount whose folder is missing. A disk or share that is not mounted looks the same as a folder that
// never existed, and a task on a new folder starts empty. All functions are pure.
import { sh } from '../../../shared/shell-quote.ts';
import { type NextStep, nextStep } from '../../platform/next-step.ts';

/** USED: a task has run with the folder. Docker prunes old tasks, so UNKNOWN does not mean that none has. */
export type FolderUse = 'SHARED' | 'DISPOSABLE' | 'USED' | 'UNKNOWN';

export const adviseOnMissingFolder = (path: string, node: string, use: FolderUse): NextStep => {
  if (use === 'DISPOSABLE')
    return nextStep(
      'Its data is disposable, so create it on every node that may run the service',
      sh`mkdir -p ${path}`,
    );
  const advice = {
    SHARED: 'The folder is marked as shared. Do not create it, because the service would start empty',
    USED: 'The service has used this folder before. Do not create it, because the service would start empty',
    UNKNOWN: 'Create the folder only if it is new, because the service starts empty there',
  }[use];
  return nextStep(`${advice}. Check on ${node} whether a disk or share is not mounted`, 'findmnt');
};
