// Plans the undo of a whole stack deployment. Only the last one can be undone, because Docker keeps one
// previous version of a service.
import type { Operation } from '../../operations/operation.ts';
import type { Database } from '../../platform/database/database.ts';
import { Failure } from '../../platform/failure.ts';
import { findLastDeployment } from '../stacks/last-deployment.ts';
import type { UndoSteps } from './undo-steps.ts';

export const planStackUndo = async (db: Database, { id, clusterId, plan }: Operation): Promise<UndoSteps> => {
  const { stack } = plan as { stack: string };
  const cannotUndo = (reason: string): UndoSteps => ({ restores: [], left: [reason], since: [] });
  try {
    const last = await findLastDeployment(db, clusterId ?? '', stack);
    if (last.id !== id) return cannotUndo(`${stack} was deployed again later`);
    const updatedServices = last.done.filter(({ kind, did }) => kind === 'SERVICE' && did === 'UPDATE');
    return {
      restores: [
        {
          mutation: 'rollbackStack',
          input: { cluster: clusterId, stack },
          kind: 'SERVICE',
          things: updatedServices.map((service) => ({ id: service.id, name: service.name })),
          text: `${stack} is as it was before this deployment`,
        },
      ],
      left: [],
      since: [],
    };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return cannotUndo(error.message);
  }
};
