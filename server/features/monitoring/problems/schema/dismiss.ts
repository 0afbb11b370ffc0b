// The mutation that dismisses the problem of an overlap.
import { operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { dismissProblemMutation } from '../dismiss-action.ts';

operationMutation(dismissProblemMutation, {
  description:
    'Ends the problem that reports an overlap of two tasks on protected data. It stays until someone has checked the data, and a later overlap is a new problem. Other problems end with their cause, and are refused. NOT_FOUND.',
  fields: (t) => ({ problem: t.id({ required: true, description: 'The id of a listed problem.' }) }),
});
