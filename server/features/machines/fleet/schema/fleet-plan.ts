// GraphQL types for a fleet plan, its differences and its steps.
import { mutations } from '../../../../../shared/generated/mutations.ts';
import { builder, deprecateId } from '../../../../graphql/builder.ts';
import type { Difference, FleetPlan, FleetStep, SkippedLineHost, UndeclaredObject } from '../fleet-plan.ts';
import { FleetKindEnum } from './enums.ts';

export const FleetDifferenceRef = builder.objectRef<Difference>('FleetDifference').implement({
  description: 'A difference between a cluster and its fleet document.',
  fields: (t) => ({
    kind: t.expose('kind', { type: FleetKindEnum }),
    id: t.exposeID('id', { nullable: true, ...deprecateId('objectId') }),
    objectId: t.exposeID('id', { nullable: true, description: 'Null if it does not exist yet.' }),
    name: t.exposeString('name', { description: 'For a node: its host’s name.' }),
    path: t.exposeString('path', {
      description: '`role`, `labels.zone`, `image` … Empty if the whole object is missing.',
    }),
    declared: t.expose('declared', {
      type: 'JSON',
      nullable: true,
      description: 'Value in the document. Null if it should not exist.',
    }),
    actual: t.expose('actual', {
      type: 'JSON',
      nullable: true,
      description:
        'Current value, in the same form: unordered lists are sorted, and names replace ids. Null if it does not exist.',
    }),
    changeable: t.exposeBoolean('changeable', {
      description:
        'False if Docker cannot change it in place: a network, or the mode of a service. Remove the object and apply the document again.',
    }),
    isSkipped: t.boolean({
      description:
        'True if applyFleet leaves it and warns: a host that a pattern matches does not answer, the node of a named host is Down, several hosts report a node (both `status`), or a host of a joining install command has the name in a `host` entry (`namedBy`).',
      resolve: ({ isSkipped = false }) => isSkipped,
    }),
  }),
});

const FleetStepRef = builder.objectRef<FleetStep & { position: number }>('FleetStep').implement({
  description: 'One mutation of a plan, and the differences that it resolves.',
  fields: (t) => ({
    position: t.exposeInt('position', { description: 'Order of execution, from 1.' }),
    key: t.exposeString('key', {
      description: 'The same in every plan of a document: `join-managers`, `labels:alpha`, `service:web` …',
    }),
    mutation: t.exposeString('mutation', {
      description: 'The mutation’s permission and safety checks apply.',
    }),
    permission: t.string({
      description: 'The permission that the mutation requires.',
      resolve: ({ mutation }) => mutations[mutation].permission,
    }),
    additionalPermissions: t.stringList({
      description: 'The permissions that this step also requires, such as node:promote to join managers.',
      resolve: ({ additionalPermissions = [] }) => additionalPermissions,
    }),
    kind: t.expose('kind', { type: FleetKindEnum }),
    name: t.exposeString('name', {
      description: 'Name of the object to change, or names if there are several.',
    }),
    differences: t.expose('differences', { type: [FleetDifferenceRef] }),
  }),
});

const FleetUndeclaredRef = builder.objectRef<UndeclaredObject>('FleetUndeclared').implement({
  description: 'An object that the fleet document does not mention. Skep does not change it.',
  fields: (t) => ({
    kind: t.expose('kind', { type: FleetKindEnum }),
    id: t.exposeID('id', deprecateId('objectId')),
    objectId: t.exposeID('id'),
    name: t.exposeString('name', { description: 'For a node: its hostname.' }),
  }),
});

const FleetSkippedHostRef = builder.objectRef<SkippedLineHost>('FleetSkippedHost').implement({
  description: 'A host that a fleet document fits, but does not select.',
  fields: (t) => ({
    hostId: t.exposeID('id', { description: 'A `host` entry with this id selects it.' }),
    name: t.exposeString('name'),
  }),
});

export const FleetPlanRef = builder.objectRef<FleetPlan>('FleetPlan').implement({
  description: 'A fleet document compared with the cluster, read live.',
  fields: (t) => ({
    clusterId: t.exposeID('clusterId', {
      nullable: true,
      description: 'Null if the cluster does not exist yet; a step creates it.',
    }),
    inSync: t.boolean({
      description: 'There are no differences. Objects that the document does not mention do not count.',
      resolve: ({ differences }) => differences.length === 0,
    }),
    differences: t.expose('differences', {
      type: [FleetDifferenceRef],
      description: 'In the order of the document: cluster, hosts, networks, services.',
    }),
    steps: t.field({
      type: [FleetStepRef],
      description:
        'What applyFleet would do, in this order: create the cluster, join managers, join workers, set labels, activate nodes, promote, demote, networks, services, pause and drain nodes. Safety checks run only when you apply.',
      resolve: ({ steps }) => steps.map((step, index) => ({ ...step, position: index + 1 })),
    }),
    skippedLineHosts: t.expose('skippedLineHosts', {
      type: [FleetSkippedHostRef],
      description:
        'The hosts of joining install commands that an entry would change, but fits only by a name or engine label that the machine can choose. No pattern promotes such a host either.',
    }),
    undeclared: t.expose('undeclared', {
      type: [FleetUndeclaredRef],
      description:
        'Nodes of the cluster and hosts in no swarm that the document does not mention. Networks and services are included only if the document has any.',
    }),
  }),
});
