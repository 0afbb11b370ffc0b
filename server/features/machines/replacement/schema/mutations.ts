// The replaceHost mutation.
import { operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { NodeRoleEnum } from '../../../../swarm/clusters/schema/enums.ts';
import { replaceHostMutation } from '../replace.ts';

operationMutation(replaceHostMutation, {
  description:
    'Lets a new host take the place of one that is gone. It removes the old node, joins the new host unless it is a member, gives it the old labels, availability and name, and forgets the old host, which `Host.replaces` then lists. Each step is an operation of its own, and needs its own permission. No data is copied: if a service would start on the new node without its data, the node stays drained, or paused if it already runs replicas. Codes: HOST_CONNECTED and NODE_NOT_DOWN if the old machine answers, HOST_OFFLINE if the new one does not. Warnings: LOCAL_DATA (the node takes no tasks), DATA_STAYS, MEMBER_RENAMED (the new host is an active member that worked beside the old one), WAS_MANAGER. A repeat changes nothing.',
  fields: (t) => ({
    hostId: t.id({ required: true, description: 'The host that is gone.' }),
    replacementId: t.id({ required: true, description: 'The new host.' }),
    role: t.field({
      type: NodeRoleEnum,
      description: 'Default WORKER, also if the old host was a manager. A manager is never demoted.',
    }),
  }),
});
