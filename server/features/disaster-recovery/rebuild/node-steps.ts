// Plans how the remaining hosts move to the new cluster, and get their labels and availability back.

import { formatNames } from '../../../../shared/format-names.ts';
import { toLabelList } from '../../../../shared/labels.ts';
import { withoutPinLabels } from '../../../../shared/service-pins.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { MutationRequest } from '../../../operations/mutation.ts';
import { Failure } from '../../../platform/failure.ts';
import type { RebuildContext } from './context.ts';
import type { FutureNode, Machine } from './machines.ts';
import { createPlanPart, notRestored, type PlanPart, type RebuildStep } from './step.ts';

const listNames = (machines: readonly Machine[]): string[] =>
  [...new Set(machines.map(({ name }) => name))].sort();

const findUnconfirmed = ({ machines, options }: RebuildContext): Failure[] => {
  const confirmed = new Set(options.poweredOff.map((name) => name.toLowerCase()));
  const unconfirmed = machines.filter(
    ({ state, name, node }) =>
      state === 'SILENT' && ![name, node.hostname].some((item) => confirmed.has(item.toLowerCase())),
  );
  const broken = unconfirmed.filter(
    ({ host }) => host?.status === 'CONNECTED' && host.report?.swarm?.localState === 'ERROR',
  );
  const refusals = listNames(broken).map(
    (name) =>
      new Failure(
        'NOT_CONFIRMED',
        `${name} is still in the old swarm, and its engine reports an error`,
        `see its error with skep problems. A leave deletes /var/lib/docker/swarm, so copy that folder if ${name} was a manager. Then run on ${name}: docker swarm leave --force`,
      ),
  );
  const names = listNames(unconfirmed.filter((machine) => !broken.includes(machine)));
  if (names.length === 0) return refusals;
  return [
    ...refusals,
    new Failure(
      'NOT_CONFIRMED',
      `${formatNames(names)} ${names.length === 1 ? 'does' : 'do'} not respond and may still run tasks, which would then run twice`,
      `start the agent and engine there, or switch the machine off for good and add ${names.map((name) => sh`--powered-off ${name}`).join(' ')}`,
    ),
  ];
};

const planLeave = ({ from, machines }: RebuildContext): RebuildStep[] => {
  const members = machines.filter(({ state }) => state === 'MEMBER');
  if (members.length === 0) return [];
  const name = `stop all tasks on ${formatNames(listNames(members))} and leave the old swarm`;
  const target = { stage: 'leave', key: 'leave', kind: 'CLUSTER', name } as const;
  return [
    from.dissolvedAt
      ? {
          ...target,
          mutation: 'leaveSwarm',
          input: { hosts: members.map(({ host }) => host?.id ?? ''), force: true },
        }
      : {
          ...target,
          mutation: 'dissolveCluster',
          input: { cluster: from.id, confirm: from.name },
          // The user has confirmed each of these members as powered off.
          overrides: ['MEMBERS_LEFT_BEHIND'],
        },
  ];
};

/** The other steps name a host by its name, which differs from its hostname after a replacement. */
const getName = ({ host, hostname }: FutureNode): string => host?.name ?? hostname;

const planJoins = ({ into, nodes }: RebuildContext): RebuildStep[] =>
  (['WORKER', 'MANAGER'] as const).flatMap((role): RebuildStep[] => {
    const joining = nodes.filter((node) => node.current === null && node.observedRole === role);
    if (joining.length === 0) return [];
    const hosts = joining.map(({ host, status }) => ({
      host: host?.id ?? '',
      advertiseAddr: host?.report?.addresses.find(({ address }) => address === status.address)?.address,
    }));
    return [
      {
        stage: 'join',
        key: `join:${role}`,
        kind: 'HOST',
        name: `join as ${role.toLowerCase()}: ${formatNames(joining.map(getName))}`,
        mutation: 'joinHosts',
        input: { cluster: into.id, hosts, role },
      },
    ];
  });

const toNodeStep = (node: FutureNode, name: string, request: MutationRequest): RebuildStep => ({
  ...request,
  stage: 'nodes',
  key: `${request.mutation}:${node.host?.id ?? node.id}`,
  kind: 'NODE',
  name: `${name} ${getName(node)}`,
});

export const planNodes = (context: RebuildContext): PlanPart => {
  const { machines, nodes } = context;
  const part = createPlanPart();
  part.refusals.push(...findUnconfirmed(context));
  part.steps.push(...planLeave(context), ...planJoins(context));
  for (const node of nodes) {
    const input = { cluster: context.into.id, nodes: [node.id] };
    const set = toLabelList(node.labels).filter(({ key }) => node.current?.labels[key] === undefined);
    if (set.length > 0)
      part.steps.push(toNodeStep(node, 'label', { mutation: 'updateNodeLabels', input: { ...input, set } }));
    const { availability } = node;
    if (availability !== (node.current?.availability ?? 'ACTIVE'))
      part.steps.push(
        toNodeStep(node, availability.toLowerCase(), {
          mutation: 'setNodeAvailability',
          input: { ...input, availability },
        }),
      );
  }
  for (const { node, name } of machines) {
    const labels = toLabelList(withoutPinLabels(node.labels)).map(({ key, value }) => `${key}=${value}`);
    if (labels.length > 0 && !nodes.some(({ predecessor }) => predecessor?.hostname === node.hostname))
      part.warnings.push(
        notRestored(`no node replaces ${name}, which had the labels ${formatNames(labels)}`),
      );
  }
  return part;
};
