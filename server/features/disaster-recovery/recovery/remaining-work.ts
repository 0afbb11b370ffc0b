// Describes what is left to do after a rebuild, with one step for each stack, service or setting.

import { formatNames } from '../../../../shared/format-names.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import {
  mutationStep,
  type NextStep,
  nameCluster,
  nextStep,
  type SkepCommand,
  stepView,
  viewStep,
} from '../../../platform/next-step.ts';
import { chain, withFlags } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { findNameForCommands } from '../../../swarm/clusters/reference.ts';
import { toSyncCommand } from '../../deploy/git/follow/blockers.ts';
import type { RepositoryService } from '../../deploy/git/repository/repositories.ts';
import { listLostHosts } from './lost-hosts.ts';
import { diffConstraints, type FollowUpDeps, type PlacementFollowUp } from './open-follow-ups.ts';
import { toRebuildCommand } from './rebuild-command.ts';
import type { FollowUp, RebuildRecord } from './rebuild-records.ts';

export type RemainingWorkDeps = FollowUpDeps & {
  repositories: Pick<RepositoryService, 'get'>;
  hosts: Pick<Hosts, 'list'>;
};

/** `name` is that of the stack, service or host. */
export type RemainingWork = {
  kind: 'stop' | 'host' | 'continue' | 'stack' | 'service' | 'autolock' | 'fleet' | 'forget';
  name?: string;
  hostId?: string;
  what: string;
  cause: string;
  next: NextStep;
};

/** `clusterName` is null if there is no other cluster. */
type Context = RemainingWorkDeps & {
  record: RebuildRecord;
  into: Cluster;
  clusterName: string | null;
};

/** @param unskipped a service that the command no longer skips. */
const toRerunCommand = (
  { record: { options }, into }: Context,
  from: Cluster,
  unskipped?: string,
): SkepCommand =>
  toRebuildCommand(from.name, into.name, {
    ...options,
    skip: options?.skip.filter((name) => name !== unskipped) ?? [],
  });

const describeEdit = (placement: PlacementFollowUp): string => {
  const { added, removed } = diffConstraints(placement);
  const { service } = placement;
  if (removed.length === 0) return `add the constraint ${added.join(', ')} to ${service}`;
  return added.length === 0
    ? `remove the constraint ${removed.join(', ')} from ${service}`
    : `replace the constraint ${removed.join(', ')} of ${service} with ${added.join(', ')}`;
};

/** One deployment ends all of a stack's follow-ups, and it must not come before the edit of the file. */
const describeStack = (context: Context, stack: string, followUps: readonly FollowUp[]): RemainingWork => {
  const { into, gitSources, clusterName } = context;
  const placements = followUps.filter((item) => item.kind === 'PLACEMENT');
  const missing = followUps.filter((item) => item.kind === 'NOT_CREATED');
  const listNames = (items: readonly { service: string }[]): string =>
    formatNames(items.map(({ service }) => service));
  const source = gitSources.find(into.id, stack);
  const causes = [
    ...(missing.length > 0 ? [`did not create ${listNames(missing)}`] : []),
    ...(placements.length > 0
      ? [`left ${listNames(placements)} with other constraints, which a deployment of the old file reverts`]
      : []),
    ...(followUps.some(({ kind }) => kind === 'PAUSED') ? ['paused the syncs from git'] : []),
  ];
  const needsDeployment = missing.length + placements.length > 0;
  const commands = source
    ? [
        ...(source.pause ? [skep.resumeStack(stack)] : []),
        // A resumed stack deploys nothing until its files change.
        ...(needsDeployment ? [toSyncCommand(context, source)] : []),
      ]
    : [skep.deployStack(stack)];
  const oneShots = missing.filter(({ isOneShot }) => isOneShot);
  const sentences = [
    placements.length > 0
      ? `In the file of ${stack}, ${placements.map(describeEdit).join(', and ')}. Then ${source ? 'push it and sync' : 'deploy it'}`
      : `${needsDeployment ? (source ? 'Sync' : 'Deploy') : 'Resume the syncs of'} ${stack}`,
    ...(oneShots.length > 0 ? [`This runs ${listNames(oneShots)}`] : []),
  ];
  return {
    kind: 'stack',
    name: stack,
    what: `${stack} is not fully restored`,
    cause: `the rebuild ${causes.join('; it ')}`,
    next: nextStep(sentences.join('. '), nameCluster(chain(...commands), clusterName), stepView('STACK')),
  };
};

/** These end when the lost cluster is forgotten. */
const describeOther = (context: Context, from: Cluster, followUp: FollowUp): RemainingWork[] => {
  const { into, clusterName } = context;
  switch (followUp.kind) {
    case 'SKIPPED':
      return [
        {
          kind: 'service',
          name: followUp.service,
          what: `the service ${followUp.service} is missing in ${into.name}`,
          cause: sh`the rebuild ran with --skip ${followUp.service}`,
          next: nextStep(
            `If you still need ${followUp.service}, run the rebuild again`,
            withFlags(toRerunCommand(context, from, followUp.service), ...followUp.flags),
          ),
        },
      ];
    case 'NOT_CREATED':
      return [
        {
          kind: 'service',
          name: followUp.service,
          what: `the service ${followUp.service} is missing in ${into.name}`,
          cause: 'the rebuild did not create it, and it belongs to no stack',
          next: nextStep(
            `If you still need ${followUp.service}, create it again from its old spec`,
            nameCluster(skep.inspectService(followUp.service), from.name),
          ),
        },
      ];
    case 'AUTOLOCK':
      return [
        {
          kind: 'autolock',
          what: `${into.name} no longer has autolock`,
          cause: 'a rebuild does not restore it',
          next: nextStep(
            'Turn on autolock, and save the new unlock key',
            nameCluster(skep.updateCluster(null, { autolock: true }), clusterName),
          ),
        },
      ];
    case 'FLEET':
      return [
        {
          kind: 'fleet',
          what: `${into.name} no longer has a fleet document`,
          cause: 'a rebuild does not restore it',
          next: viewStep('Apply the fleet document again', skep.applyFleet()),
        },
      ];
    default:
      return [];
  }
};

const describeForget = ({ into }: Context, from: Cluster): RemainingWork => ({
  kind: 'forget',
  what: `the lost cluster ${from.name} is still listed`,
  cause: `it was rebuilt as ${into.name}, and Skep keeps the last specs of its services`,
  next: mutationStep(`Forget ${from.name} once you need nothing more from it`, skep.forgetCluster(from)),
});

const describeLostHost = ({ into, hosts }: Context, { id, name, status, report }: Host): RemainingWork => {
  const reference = toHostReference({ id, name }, hosts.list());
  const isConnected = status === 'CONNECTED';
  if (isConnected && report?.swarm)
    return {
      kind: 'stop',
      name,
      hostId: id,
      what: `${name} is back in the old swarm, so services of ${into.name} may run twice`,
      cause: `${into.name} was rebuilt while ${name} was powered off`,
      next: mutationStep(
        `Let ${name} leave the old swarm. This stops its tasks; volumes stay`,
        skep.forceLeave(reference, id),
      ),
    };
  const forget = skep.forgetHost(reference, id);
  return {
    kind: 'host',
    name,
    hostId: id,
    what: `the lost host ${name} is still listed`,
    cause: 'it still has the old swarm, so services would run twice if it started',
    next: mutationStep(
      `Keep ${name} off for good, and its disk until you have what you need from it. Then forget it`,
      isConnected ? chain(skep.revokeHost(reference), forget) : forget,
    ),
  };
};

/** A dissolved cluster has no problems of its own, so nothing else would report its missing services. */
const describeUnfinished = (context: Context, from: Cluster): RemainingWork => ({
  kind: 'continue',
  what: `the rebuild of ${from.name} has not finished`,
  cause: `it stopped after the hosts had left the old swarm, so ${context.into.name} may lack services`,
  next: nextStep('Run the rebuild again. It creates only what is missing', toRerunCommand(context, from)),
});

/** Returns the work in the order in which to do it. */
export const describeRemainingWork = (
  deps: RemainingWorkDeps,
  record: RebuildRecord,
  followUps: readonly FollowUp[],
): RemainingWork[] => {
  const [from, into] = [deps.clusters.find(record.from), deps.clusters.find(record.into)];
  if (!into || into.dissolvedAt) return [];
  const context = { ...deps, record, into, clusterName: findNameForCommands(deps.clusters.list(), into.id) };
  const forHosts = listLostHosts(deps, record).map((host) => describeLostHost(context, host));
  const urgent = forHosts.filter(({ kind }) => kind === 'stop');
  if (!record.isTakenOver) return from?.dissolvedAt ? [...urgent, describeUnfinished(context, from)] : [];
  const byStack = new Map<string | null, FollowUp[]>();
  for (const followUp of followUps) {
    const stack = 'stack' in followUp ? followUp.stack : null;
    byStack.set(stack, [...(byStack.get(stack) ?? []), followUp]);
  }
  return [
    ...urgent,
    ...[...byStack].flatMap(([stack, items]) =>
      stack === null ? [] : [describeStack(context, stack, items)],
    ),
    ...(from ? (byStack.get(null) ?? []).flatMap((item) => describeOther(context, from, item)) : []),
    ...forHosts.filter(({ kind }) => kind === 'host'),
    // Skep refuses to forget a cluster whose manager is connected.
    ...(from && urgent.length === 0 ? [describeForget(context, from)] : []),
  ];
};
