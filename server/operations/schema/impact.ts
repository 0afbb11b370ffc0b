// The `Impact` type: the expected effect of an operation in numbers.
import { builder, toEnumValues } from '../../graphql/builder.ts';
import { filterEngineMessage } from '../../graphql/engine-messages.ts';
import type { Impact } from '../operation.ts';
import { type LocalData, type ServiceImpact, serviceFates } from '../service-impact.ts';

const ServiceFateEnum = builder.enumType('ServiceFate', {
  description: 'From harmless to worst.',
  values: toEnumValues(serviceFates),
});

const LocalDataRef = builder.objectRef<LocalData>('LocalData').implement({
  description: 'A volume or bind mount whose data is on one node.',
  fields: (t) => ({
    kind: t.exposeString('kind', { description: 'VOLUME or BIND.' }),
    source: t.exposeString('source', { description: 'The volume’s name, or the path on the host.' }),
    nodeId: t.exposeID('nodeId'),
    hostname: t.exposeString('hostname'),
  }),
});

export const ServiceImpactRef = builder.objectRef<ServiceImpact>('ServiceImpact').implement({
  description: 'What a change means for one service.',
  fields: (t) => ({
    serviceId: t.exposeID('serviceId'),
    name: t.exposeString('name'),
    fate: t.expose('fate', { type: ServiceFateEnum, description: 'The worst that can happen.' }),
    isCertain: t.exposeBoolean('isCertain', {
      description: 'False if the fate depends on the nodes that Docker chooses.',
    }),
    summary: t.string({
      description: 'The fate and its cause in one sentence.',
      resolve: ({ summary }, _, context) => filterEngineMessage(context, summary),
    }),
    runningBefore: t.exposeInt('runningBefore'),
    minRunning: t.exposeInt('minRunning', { description: 'The fewest tasks that run during the change.' }),
    tasksStopping: t.exposeInt('tasksStopping'),
    tasksMoving: t.exposeInt('tasksMoving', { description: 'The stopping tasks that need another node.' }),
    tasksUnplaced: t.exposeInt('tasksUnplaced', {
      description: 'The moving tasks whose replacements cannot run, at worst.',
    }),
    reason: t.string({
      nullable: true,
      description: 'Why replacements cannot run.',
      resolve: ({ reason }, _, context) => reason && filterEngineMessage(context, reason),
    }),
    likelyNodes: t.exposeStringList('likelyNodes', {
      description: 'Hostnames of up to three nodes that are likely to get its tasks.',
    }),
    localData: t.expose('localData', {
      type: [LocalDataRef],
      description: 'The data of the stopping tasks, also if they do not move.',
    }),
    unchecked: t.exposeStringList('unchecked', { description: 'What Skep could not check for it.' }),
  }),
});

const nullableInt = { nullable: true } as const;
export const ImpactRef = builder.objectRef<Impact>('Impact').implement({
  description: 'The expected effect in numbers. Null where a number does not apply.',
  fields: (t) => ({
    managersBefore: t.exposeInt('managersBefore', nullableInt),
    managersAfter: t.exposeInt('managersAfter', nullableInt),
    reachableAfter: t.exposeInt('reachableAfter', nullableInt),
    toleratesBefore: t.exposeInt('toleratesBefore', {
      nullable: true,
      description: 'How many managers the cluster can lose now.',
    }),
    toleratesAfter: t.exposeInt('toleratesAfter', {
      nullable: true,
      description: 'How many managers the cluster can lose afterwards.',
    }),
    tasksMoving: t.exposeInt('tasksMoving', {
      nullable: true,
      description:
        'Running tasks of replicated services and jobs that move off the nodes. Tasks of global services end instead.',
    }),
    servicesWithGap: t.exposeStringList('servicesWithGap', {
      nullable: true,
      description:
        'Names of services that pause: all their running tasks are on these nodes, and a new task starts only after the old one has stopped.',
    }),
    stoppedServices: t.stringList({
      nullable: true,
      description:
        'Names of running services that stop, or may: they are removed, scaled to 0, left without a node, or wait until their node is back. A restart or a move to another node does not count.',
      resolve: ({ stoppedServices }) => stoppedServices,
    }),
    unplaceable: t.exposeStringList('unplaceable', {
      nullable: true,
      description:
        'Names of services of which a task cannot start elsewhere, or may not. All moving tasks are placed together. `services` has the reasons.',
    }),
    services: t.field({
      type: [ServiceImpactRef],
      nullable: true,
      description: 'The services of which a task stops or starts, the worst fate first.',
      resolve: ({ services }) => services,
    }),
    unchecked: t.stringList({
      nullable: true,
      description: 'What Skep could not check, such as the volumes of a node whose agent is too old.',
      resolve: ({ unchecked }) => unchecked,
    }),
    standaloneContainers: t.exposeInt('standaloneContainers', {
      nullable: true,
      description:
        'Running containers on the nodes’ hosts that belong to no service. They stay there. Null if a node has no agent that reports them.',
    }),
  }),
});
