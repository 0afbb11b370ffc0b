// The GraphQL mutations for services.
import {
  deadlineFields,
  type InputFields,
  operationMutation,
} from '../../../operations/schema/operation-mutation.ts';
import { imageFields } from '../../registries/schema/registry-credentials.ts';
import { ValueEncodingEnum } from '../../secrets/schema/enums.ts';
import { createServiceMutation } from '../create.ts';
import { acceptDataMoveMutation } from '../data/accept-move.ts';
import { removeServiceMutation } from '../remove.ts';
import { rollbackServiceMutation } from '../rollback/roll-back.ts';
import { rotateConfigMutation, rotateSecretMutation } from '../rotate.ts';
import { scaleServiceMutation } from '../scale.ts';
import { updateServiceMutation } from '../update.ts';
import { ServiceModeEnum } from './enums.ts';
import { EnvInput, ServiceScaleInput, serviceSpecFields } from './inputs.ts';

const serviceTargetFields = (t: InputFields) => ({
  cluster: t.id({ required: true }),
  service: t.string({ required: true, description: 'Id or exact name.' }),
});

const detachFields = (t: InputFields) => ({
  detach: t.boolean({
    description: 'End as soon as the managers have taken the change. Default false: wait for the tasks.',
  }),
});

const imageNote =
  'A manager’s engine asks the registry for the digest of the image, so that all nodes run the same one. Warning IMAGE_NOT_RESOLVED: the registry did not tell it; the message says why.';
const engineVersionNote =
  'Skep writes through a manager with the leader’s engine version. NO_SUITABLE_MANAGER: none is connected. Warning MIXED_ENGINES: another manager’s engine is newer.';
const jobNote = 'For a job it waits for completion, or fails with JOB_FAILED.';
const deadlineNote =
  'At the deadline: NOT_CONVERGED with the tasks’ errors. Docker keeps trying, also if you cancel.';
const hostAccessNote =
  'Bind mounts, added capabilities and the host network require the permission service:privileged (else FORBIDDEN) and a manager whose agent allows services:privileged (else NOT_ALLOWED). Mounts of the engine’s socket and data, /proc or / require service:engine and services:engine instead.';

const rawSpecNote =
  'Its environment stays out: use env. See https://docs.docker.com/reference/api/engine/version/v1.51/#tag/Service';

operationMutation(createServiceMutation, {
  description: `Creates a service. Waits until its tasks run and have stayed up for the monitor period of its update policy (default 5 seconds). ${imageNote} ${hostAccessNote} NAME_TAKEN: the name exists. ${jobNote} ${deadlineNote} ${engineVersionNote}`,
  fields: (t) => ({
    cluster: t.id({ required: true }),
    name: t.string({ required: true }),
    image: t.string({ required: true }),
    mode: t.field({ type: ServiceModeEnum, description: 'REPLICATED or GLOBAL. Default REPLICATED.' }),
    spec: t.field({
      type: 'JSON',
      description: `Docker’s own ServiceSpec, for options that have no field here, such as health checks and jobs. Replaces all fields but name, image and env. ${rawSpecNote}`,
    }),
    ...serviceSpecFields(t),
    ...imageFields(t),
    ...detachFields(t),
  }),
});
operationMutation(updateServiceMutation, {
  description: `Changes a service. Fields you leave out stay as they are, including ones that Skep does not know. A list replaces the whole list; warning REMOVES_FROM_LIST names what this removes. Waits until Docker has updated the tasks. If the update fails, updateConfig.failureAction decides: ROLLED_BACK or UPDATE_PAUSED. ${hostAccessNote} This also applies if the service is already privileged and its tasks change. ${jobNote} ${deadlineNote} ${engineVersionNote}`,
  fields: (t) => ({
    ...serviceTargetFields(t),
    image: t.string(),
    ...serviceSpecFields(t),
    spec: t.field({
      type: 'JSON',
      description: `Docker’s own ServiceSpec as it should be, or parts of it. Give \`from\` with it, and no other field but the environment and forceUpdate. ${rawSpecNote}`,
    }),
    from: t.field({
      type: 'JSON',
      description:
        'The same parts as you read them in `Service.docker`. Only what differs between the two is changed, so changes by others in between stay.',
    }),
    setEnv: t.field({
      type: [EnvInput],
      description: 'Add or replace single variables. May hold secrets, like env.',
    }),
    removeEnv: t.stringList({ description: 'Names of variables to remove.' }),
    forceUpdate: t.boolean({ description: 'Replace all tasks even if nothing else changes.' }),
    ...imageFields(t),
    ...detachFields(t),
  }),
});
operationMutation(scaleServiceMutation, {
  description: `Sets the number of tasks of replicated services and waits until they run. With 0 replicas, it waits until the tasks have stopped. Warnings: SUBNET_FULL, SUBNET_NEARLY_FULL, STOP_NOT_CONFIRMED. ${deadlineNote} ${engineVersionNote}`,
  fields: (t) => ({
    cluster: t.id({ required: true }),
    services: t.field({ type: [ServiceScaleInput], required: true }),
    keepRunningTasks: t.boolean({
      description: 'Removes only tasks that wait for a node. Refuses with IN_USE if another task could stop.',
    }),
    ...deadlineFields(t),
    ...detachFields(t),
  }),
});
operationMutation(rollbackServiceMutation, {
  description: `Rolls a service back to its previous spec and waits until that is complete. Cancels a running update first. Warning ROLLBACK_CHANGES lists what will change, and RUNS_AGAIN says that it starts a periodic or one-time service. Skep’s own writes of credentials and temporary constraints do not count as a change. NO_PREVIOUS_SPEC: there is none, as after an automatic rollback; the previous spec is the current one; or a network, secret or config that it needs is gone. UPDATE_PAUSED: Docker paused the rollback. ${jobNote} ${deadlineNote} ${engineVersionNote}`,
  fields: (t) => ({
    ...serviceTargetFields(t),
    to: t.int({
      description:
        'A number from `serviceVersions`. If the service was removed, it is created again, with a new id. If it has this spec already, only its tasks are checked, with the warning NOTHING_CHANGED.',
    }),
    credentials: imageFields(t).credentials,
    ...deadlineFields(t),
    ...detachFields(t),
  }),
});
operationMutation(removeServiceMutation, {
  description: `Removes a service. Waits until it is gone and its tasks have ended. At the deadline: NOT_CONVERGED. ${engineVersionNote}`,
  fields: (t) => ({ ...serviceTargetFields(t), ...deadlineFields(t) }),
});

const describeRotation = (kind: string): string =>
  `Gives services a new value of a ${kind}. Docker cannot change a ${kind}, so Skep creates a new one with the same labels plus skep.rotation-of. It then updates the services one by one, each until it has converged. File name, owner and mode stay, so tasks find the new value in the same place. Stops at the first service that fails (ROLLED_BACK, UPDATE_PAUSED or NOT_CONVERGED, as in updateService). The remaining services are SKIPPED with NOT_BEGUN, the old ${kind} stays, and the message says which service uses which. If you cancel, services not yet begun keep the old one. The value is sent only to a manager’s engine and is not stored: if the server restarts before the new ${kind} exists, the operation ends with INTERRUPTED. NAME_TAKEN: the new name exists. Warning STILL_USED: other services use the old one; with removeOld that is IN_USE. Also requires the permission service:write, and for privileged services the same rights as updateService. ${engineVersionNote}`;
const rotatedField = (t: InputFields) =>
  t.string({ required: true, description: 'The one to replace: full id or exact name.' });
const rotationFields = (t: InputFields, maxBytes: string) => ({
  cluster: t.id({ required: true }),
  value: t.string({
    required: true,
    description: `1 to ${maxBytes} bytes. Over a WebSocket, the whole message can have at most 262,144 bytes.`,
  }),
  encoding: t.field({ type: ValueEncodingEnum, description: 'Default UTF8.' }),
  name: t.string({
    description:
      'Name of the new one, at most 64 characters. Default: the old name with the next free number: `password`, `password-v2`, `password-v3`.',
  }),
  services: t.stringList({
    description:
      'Services to update, in this order, by id or exact name. Default: all that use it, sorted by name.',
  }),
  removeOld: t.boolean({
    description: 'Remove the old one at the end. rollbackService cannot go back to it then. Default false.',
  }),
  ...deadlineFields(t),
});

operationMutation(rotateSecretMutation, {
  description: describeRotation('secret'),
  fields: (t) => ({ secret: rotatedField(t), ...rotationFields(t, '511,999') }),
});
operationMutation(rotateConfigMutation, {
  description: describeRotation('config'),
  fields: (t) => ({ config: rotatedField(t), ...rotationFields(t, '1,023,999') }),
});

operationMutation(acceptDataMoveMutation, {
  description:
    'Accepts that a service has moved away from its data: from now on, the data of the service is that on the nodes where its tasks run. Before a task starts, it gives up the data on a host that was replaced or forgotten. It also gives up volumes that were deleted outside Skep, even those of a removed service, and ends the warning about a renamed stack. With `to`, it accepts a copy that you made while the service was stopped, also before a task starts on it, and the source becomes a stale copy. Nothing is copied or deleted. NOT_FOUND: it has not moved, or there is no copy. IN_USE: the source is still in use. Safety check: LOCAL_DATA (the copy is empty, or its size differs). Warnings: COPY_NOT_COMPARED, NOT_PINNED.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    service: t.id({ required: true, description: 'Id or exact name.' }),
    to: t.string({ description: 'Name or id of the node to which you copied its volumes and folders.' }),
    from: t.string({
      description: 'Hostname or id of the node that you copied from. Default: the only one with its data.',
    }),
  }),
});
