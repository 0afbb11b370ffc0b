// A deployment of a stack, taken back as a whole: the last one, for Docker keeps one earlier version of a service.
import type { Operation } from '../../operations/operation.ts';
import type { Database } from '../../platform/database/database.ts';
import { Failure } from '../../platform/failure.ts';
import { findLastDeployment } from '../stacks/last-deployment.ts';
import type { Restoring } from './restore.ts';

export const restoreStack = async (db: Database, { id, clusterId, plan }: Operation): Promise<Restoring> => {
  const { stack } = plan as { stack: string };
  const leave = (why: string): Restoring => ({ restores: [], left: [why], since: [] });
  try {
    const last = await findLastDeployment(db, clusterId ?? '', stack);
    if (last.id !== id) return leave(`${stack} was deployed again later`);
    const things = last.done.filter(({ kind, did }) => kind === 'SERVICE' && did === 'UPDATE');
    return {
      restores: [
        {
          mutation: 'rollbackStack',
          input: { cluster: clusterId, stack },
          kind: 'SERVICE',
          things: things.map((each) => ({ id: each.id, name: each.name })),
          text: `${stack} is as it was before this deployment`,
        },
      ],
      left: [],
      since: [],
    };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return leave(error.message);
  }
};
