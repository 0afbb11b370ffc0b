// The mutation that removes a stale copy.
import { operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { removeStaleVolumeMutation } from '../remove-stale.ts';

operationMutation(removeStaleVolumeMutation, {
  description:
    'Deletes the stale copy that a move of a volume left on its source, together with the containers of ended tasks that mount it. With `node`, it also deletes a volume that a service left there without a move, or no longer mounts. It never deletes the current copy. Safety check: LOCAL_DATA (Skep cannot confirm that the current copy has the data). Codes: NOT_FOUND, AMBIGUOUS_REFERENCE, IN_USE, HOST_OFFLINE.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    volume: t.string({ required: true, description: 'Its name.' }),
    node: t.string({
      description:
        'The id or hostname of the node, or the id or name of its host, which may have left the swarm. Default: the only one with a stale copy.',
    }),
  }),
});
