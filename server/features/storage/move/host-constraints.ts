// The constraints that tie the services of a move to their host. On request, the pin replaces them after the switch.
import { getPinnedName } from '../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { formatList } from '../../../../shared/wording.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Warning } from '../../../operations/operation.ts';
import { Failure, remedy } from '../../../platform/failure.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep, repeatStep } from '../../../platform/next-step.ts';
import { authorizeChange } from '../../../swarm/clusters/object-rules/access-refusal.ts';
import { getServicePlace } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { applyServiceApprovals } from '../../../swarm/services/approved-access.ts';
import { formatConstraints } from '../../../swarm/services/data/pins/rules.ts';
import { findHostAccess } from '../../../swarm/services/privileged.ts';
import { housekeepingNeeds } from '../../../swarm/services/write-housekeeping.ts';
import { matchesConstraint, parseConstraint } from '../../../swarm/tasks/constraints.ts';
import type { MoveDeps } from './deps.ts';
import type { ClusterView, Group, Member } from './find-group.ts';
import type { PlannedMove } from './plan.ts';

/** Its `spec` lacks the `hostConstraints`. */
type UntiedMember = Member & { hostConstraints: string[] };
export type UntiedGroup = readonly [UntiedMember, ...UntiedMember[]];

/** A role or a platform is a need of the service, even if only one node has it. */
const hostKeyPattern = /^(?:node\.(?:hostname|id|ip)$|(?:node|engine)\.labels\.)/i;

export const replaceConstraintsStep = repeatStep(
  'Replace these constraints with a pin to the new node',
  '--replace-constraints',
);

export const untieGroup = (
  { nodes }: ClusterView,
  [requested, ...others]: Group,
  source: NodeObservation,
): UntiedGroup => {
  const otherNodes = nodes.filter(({ id, status }) => id !== source.id && status.state !== 'DOWN');
  const selectsOnlySource = (text: string): boolean => {
    const { key = '', isEqual } = parseConstraint(text) ?? {};
    if (!isEqual || !hostKeyPattern.test(key) || getPinnedName(text) !== null) return false;
    return matchesConstraint(text, source) && !otherNodes.some((node) => matchesConstraint(text, node));
  };
  const untie = (member: Member): UntiedMember => {
    const hostConstraints = member.spec.constraints.filter(selectsOnlySource);
    const constraints = member.spec.constraints.filter((text) => !hostConstraints.includes(text));
    return { ...member, hostConstraints, spec: { ...member.spec, constraints } };
  };
  return [untie(requested), ...others.map(untie)];
};

const listTied = (group: UntiedGroup): UntiedMember[] =>
  group.filter(({ hostConstraints }) => hostConstraints.length > 0);

/** @throws Failure NO_TARGET */
export const assertNoHostConstraints = (group: UntiedGroup, { hostname }: NodeObservation): void => {
  const subjects = listTied(group).map(({ id, name, hostConstraints }) =>
    serviceSubject({ serviceId: id, name }, `has ${formatConstraints(hostConstraints)}`),
  );
  if (subjects.length === 0) return;
  const title = `${group[0].name} is tied to ${hostname}`;
  throw new Failure(
    'NO_TARGET',
    `${title}: ${subjects.map(formatSubject).join('; ')}`,
    remedy('use replaceConstraints to replace them with a pin to the new node', replaceConstraintsStep),
    { title, subjects },
  );
};

/**
 * Unlike a pin, the removal of a constraint lets a service with host access reach another host. An agent that refused
 * the removal after the switch would leave the service stopped.
 * @throws Failure FORBIDDEN or NOT_ALLOWED
 */
export const authorizeReplacement = async (
  deps: MoveDeps,
  actor: Actor,
  clusterId: string,
  group: UntiedGroup,
): Promise<void> => {
  for (const { name, read } of listTied(group)) {
    const findings = await findHostAccess(deps, clusterId, read.stored.spec, read.stored);
    authorizeChange(deps, actor, getServicePlace(clusterId, read.service), {
      subject: `replacing the constraints of ${name}`,
      needs: housekeepingNeeds,
      ...applyServiceApprovals(deps, actor, { clusterId, read }, findings),
    });
  }
};

export const removeConstraints = (spec: ServiceSpec, removed: readonly string[] = []): ServiceSpec => {
  const { Constraints, ...rest } = spec.TaskTemplate?.Placement ?? {};
  const Placement = { ...rest, Constraints: (Constraints ?? []).filter((text) => !removed.includes(text)) };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } };
};

export const warnAboutReplacedConstraints = ({ services, target }: PlannedMove): Warning[] =>
  services.flatMap(({ id, name, stack, replacedConstraints = [] }): Warning[] => {
    if (replacedConstraints.length === 0) return [];
    const subject = serviceSubject(
      { serviceId: id, name },
      `loses ${formatConstraints(replacedConstraints)}`,
    );
    const title = `the move replaces constraints with a pin to ${target.hostname}`;
    const edit = nextStep(
      `After the move, remove ${formatList(replacedConstraints)} from ${name} in its stack file`,
    );
    const nextSteps = stack === null ? [] : [edit];
    return [
      withMessage(
        { code: 'CONSTRAINTS_REPLACED', target: id, title, subjects: [subject], nextSteps },
        `${title}: ${formatSubject(subject)}`,
      ),
    ];
  });
