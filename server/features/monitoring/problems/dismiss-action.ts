// The dismissProblem action: ends the problem of an overlap, after a user has checked the data.
import * as z from 'zod';
import { defineAction } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { Failure, invalidInput } from '../../../platform/failure.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { dismissIncident, listIncidents } from '../overlaps/incidents.ts';
import type { OverlapStore } from '../overlaps/store.ts';
import { getIncidentProblemId } from './detect-overlaps.ts';
import type { Problems } from './watch.ts';

export type DismissDeps = Pick<ClusterDeps, 'scopeOf' | 'clock'> & {
  problems: Pick<Problems, 'list' | 'refresh'>;
  overlaps: OverlapStore;
};

export const dismissProblemMutation = defineMutation(
  'dismissProblem',
  'problem:silence',
  z.object({ problem: z.string().trim().min(1).max(500) }),
);

export const dismissProblemAction = ({ problems, overlaps, scopeOf, clock }: DismissDeps) =>
  defineAction({
    ...dismissProblemMutation,
    traits: { stackAccess: 'self' },
    writes: null,
    writesServerData: true,
    resolve: async ({ problem: id }, requester) => {
      const scope = scopeOf(requester);
      const problem = problems
        .list()
        .find((other) => other.id === id && (scope === null || scope.includes(other.clusterId ?? '')));
      if (!problem) throw new Failure('NOT_FOUND', `no problem ${id}`, 'list their ids: skep problems -q');
      const incident = listIncidents(overlaps.list()).find((other) => getIncidentProblemId(other) === id);
      const { clusterId, stack = null, subject, what, kind } = problem;
      return {
        clusterId,
        stacks: [stack],
        plan: {
          isDismissible: kind === 'VOLUME_OVERLAP',
          incident: incident ? { hostId: incident.hostId, incidentId: incident.incidentId } : null,
          what,
        },
        targets: subject.kind === 'SERVICE' ? [{ kind: 'SERVICE', id: subject.id, name: subject.name }] : [],
        locks: ['overlaps'],
      };
    },
    // The refusal follows the authorization, so that it tells a team nothing about the problems of other stacks.
    validate: async ({ isDismissible }) => {
      if (!isDismissible)
        throw invalidInput(
          'input.problem',
          'this problem ends with its cause, so it cannot be dismissed',
          'take its next step, or mute it: skep silence create PROBLEM --for 2h --reason REASON',
        );
    },
    execute: (run, { incident, what }) =>
      run.forEachTarget(async ({ id }) => {
        if (incident)
          await overlaps.update((records) => dismissIncident(records, incident, clock.now().getTime()));
        run.changed(id ?? '', [{ path: 'problem', old: what, new: null }]);
        await problems.refresh();
      }),
  });
