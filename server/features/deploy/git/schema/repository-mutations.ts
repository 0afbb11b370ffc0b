// GraphQL mutations for git repositories.
import { builder, toEnumValues } from '../../../../graphql/builder.ts';
import {
  type InputFields,
  operationMutation,
  type PayloadFields,
  payloadMutation,
} from '../../../../operations/schema/operation-mutation.ts';
import { StackVariableInput } from '../../stacks/schema/inputs.ts';
import {
  addRepositoryMutation,
  removeRepositoryMutation,
  updateRepositoryMutation,
} from '../repository/actions.ts';
import type { SavedRepository } from '../repository/save-repository.ts';
import type { DeployKeyType } from '../repository/ssh-keys.ts';
import { RepositoryRef } from './repository.ts';

const DeployKeyTypeEnum = builder.enumType('DeployKeyType', {
  description: 'The algorithm of a deploy key.',
  values: toEnumValues<DeployKeyType>({
    ED25519: 'Most git servers accept it.',
    RSA: '3,072 bits. Azure DevOps accepts no other type.',
  }),
});

const referenceFields = (t: InputFields) => ({
  cluster: t.id({ required: true }),
  repository: t.id({ required: true, description: 'Its id or name.' }),
});

const settingFields = (t: InputFields) => ({
  branch: t.string({
    description:
      'A branch, or a full ref such as `refs/tags/v1`. Without one, the default branch is followed.',
  }),
  intervalSeconds: t.int({ description: 'The time between two polls: 5 to 86,400. At first 60.' }),
  username: t.string({
    description:
      'For HTTPS. Without one, Skep sends `git`, or the name that a token of Bitbucket Cloud needs.',
  }),
  password: t.string({ description: 'For HTTPS: a token that may read the repository.' }),
  caCertificate: t.string({ description: 'For HTTPS: the certificates of your own CA, as PEM.' }),
  hostKeys: t.stringList({
    description:
      'Required for SSH: the public keys of the git server, or lines of known_hosts. See scanHostKeys.',
  }),
  deployKeyType: t.field({
    type: DeployKeyTypeEnum,
    description:
      'For SSH. At first ED25519, or RSA for Azure DevOps Services. A key of another type is replaced.',
  }),
  variables: t.field({
    type: [StackVariableInput],
    description: 'Added to the stored variables, which stacks of this repository can use.',
  }),
  skipCheck: t.boolean({ description: 'Save also if the branch cannot be read now. Default false.' }),
});

const payload = (t: PayloadFields<SavedRepository>) => ({
  repository: t.field({
    type: RepositoryRef,
    nullable: true,
    description: 'Null if the operation has not succeeded yet, or on a retry.',
    resolve: ({ secret }, _, { repositories }) => secret && repositories.get(secret.id),
  }),
  webhookSecret: t.string({
    nullable: true,
    description: 'The secret for `webhookUrl`, if it is new. Shown only once.',
    resolve: ({ secret }) => secret?.webhookSecret,
  }),
});

payloadMutation(addRepositoryMutation, {
  description:
    'Adds a git repository and starts polling it. For SSH, it generates a deploy key. Codes: NAME_TAKEN, TOO_MANY, FETCH_FAILED (nothing was saved), FORBIDDEN (plain HTTP with a key for some clusters). Warnings: DEPLOY_KEY_NEEDED, REPOSITORY_NOT_FETCHED.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    name: t.string({ required: true, description: 'Unique in the cluster.' }),
    url: t.string({
      required: true,
      description: 'HTTPS without credentials, or SSH. Plain HTTP only to this machine.',
    }),
    ...settingFields(t),
  }),
  payload,
});

payloadMutation(updateRepositoryMutation, {
  description:
    'Changes a git repository and fetches it. Fields that you leave out stay; an empty text removes a value. Changing what followed stacks deploy also needs the permissions for those stacks. Warning STACKS_AFFECTED lists the stacks that a new URL, branch or variable deploys or blocks, also in a dry run; with PREVIEW_INCOMPLETE, it lists all. Other codes and warnings as for addRepository, and NOT_FOUND.',
  fields: (t) => ({
    ...referenceFields(t),
    url: t.string({
      description: 'Another host gets none of the saved credentials, host keys and certificates.',
    }),
    ...settingFields(t),
    unsetVariables: t.stringList({ description: 'The names of variables to remove.' }),
    rotateDeployKey: t.boolean({ description: 'Replace the deploy key. Default false.' }),
    rotateWebhookSecret: t.boolean({ description: 'Replace the webhook secret. Default false.' }),
    webhookSecret: t.string({
      description: 'Use this webhook secret, such as the signing token that GitLab generates (`whsec_…`).',
    }),
  }),
  payload,
});

operationMutation(removeRepositoryMutation, {
  description:
    'Removes a git repository with its credentials and variables. Codes: NOT_FOUND, IN_USE (stacks follow it).',
  fields: referenceFields,
});
