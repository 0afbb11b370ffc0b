// Checks that agents can copy and remove volumes, so that a change is refused before it begins.
import { allowGroups, privilegedGrant } from '../../../protocol/allow.ts';
import { capabilities, listUnmetNeeds } from '../../../protocol/capabilities.ts';
import { groupBy } from '../../../shared/group-by.ts';
import { capitalize } from '../../../shared/wording.ts';
import { Failure } from '../../platform/failure.ts';
import { formatNextStep } from '../../platform/next-step.ts';
import type { Host } from '../host.ts';
import { describeUnmetNeeds, listAllowSteps } from './allow-hint.ts';

/** An older agent that allows `services:privileged` gains the group with an update. */
const listNeeds = ({ report }: Host): string[] => [
  capabilities.volumeTransfer,
  ...(report?.allow.includes(privilegedGrant) ? [] : (allowGroups.get('volumes') ?? [])),
];

/** Whether the host's agent knows and allows the group `volumes`. */
export const allowsVolumes = (host: Host): boolean =>
  listUnmetNeeds(host.report, listNeeds(host)).length === 0;

/** @throws Failure NOT_ALLOWED, with the commands that update the agents or allow the group. */
export const assertAllowsVolumes = (hosts: readonly Host[]): void => {
  const groups = [
    ...groupBy(
      hosts.filter((host) => !allowsVolumes(host)),
      (host) => listNeeds(host).join(),
    ).values(),
  ];
  if (groups.length === 0) return;
  const steps = groups.flatMap((group) => listAllowSteps(group, group.flatMap(listNeeds)));
  throw new Failure(
    'NOT_ALLOWED',
    groups.map((group) => describeUnmetNeeds(group, group.flatMap(listNeeds))).join(', and '),
    steps.map(formatNextStep).join('\n'),
    { nextSteps: steps.map((step) => ({ ...step, text: capitalize(step.text) })) },
  );
};
