// Mutations that rotate and reveal join tokens.
import {
  type InputFields,
  operationMutation,
  type PayloadFields,
  payloadMutation,
} from '../../../operations/schema/operation-mutation.ts';
import { NodeRoleEnum } from '../../clusters/schema/enums.ts';
import { revealJoinTokenMutation, rotateJoinTokenMutation } from '../join-tokens.ts';

const tokenFields = (t: InputFields) => ({
  cluster: t.id({ required: true }),
  role: t.field({ type: NodeRoleEnum, required: true }),
});
operationMutation(rotateJoinTokenMutation, {
  description: 'Creates a new join token for a role. The old token stops working; members are not affected.',
  fields: tokenFields,
});

payloadMutation(revealJoinTokenMutation, {
  description:
    'Reads a join token from a manager and records that first. The token of the role MANAGER also requires the permission node:promote. joinHosts works without a token.',
  fields: tokenFields,
  payload: (t: PayloadFields<{ token: string; command: string }>) => ({
    token: t.string({
      nullable: true,
      description: 'Null if the operation has not succeeded yet, or on a retry.',
      resolve: ({ secret }) => secret?.token,
    }),
    command: t.string({
      nullable: true,
      description: 'The `docker swarm join` command to run.',
      resolve: ({ secret }) => secret?.command,
    }),
  }),
});
