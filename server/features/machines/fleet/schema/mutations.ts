// The fleet mutations.
import { operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { FleetStackInput } from '../../../deploy/stacks/schema/inputs.ts';
import { applyFleetMutation } from '../apply.ts';
import { forgetFleetMutation } from '../forget.ts';

operationMutation(applyFleetMutation, {
  description:
    'Changes a cluster to match a fleet document. Runs the steps of `planFleet` in order, each as its own operation with its own safety checks. You need the permission of every step (FORBIDDEN). If a step fails, the rest do not begin (NOT_BEGUN); apply the document again to continue. Succeeds when a read shows no difference, otherwise NOT_OBSERVED. Skipped differences are only the warnings HOST_SKIPPED and NODE_DOWN. Skep then reports drift from this document. Only one runs per cluster at a time. Codes: BAD_USER_INPUT (an error in the document), FLEET_UNCHANGEABLE.',
  fields: (t) => ({
    document: t.string({
      required: true,
      description:
        'YAML or JSON, see docs/nodes/fleet.md. Must not contain secrets: Skep stores and shows it.',
    }),
    stacks: t.field({ type: [FleetStackInput], description: 'Files of each stack in the document.' }),
  }),
});
operationMutation(forgetFleetMutation, {
  description:
    'Forgets a cluster’s fleet document, so that Skep no longer reports drift. The cluster does not change. NOT_FOUND: there is no document.',
  fields: (t) => ({ cluster: t.id({ required: true }) }),
});
