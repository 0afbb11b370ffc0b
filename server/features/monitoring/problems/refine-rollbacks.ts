// Suggests the rollback of the stack instead of the service if a deployment caused the problem. A rollback of only
// the service would leave the other services, and the stack's files, at the failed release.
import { mutationStep, type NextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { VersionStore } from '../../../swarm/versions/store.ts';
import { isGoodVersion, type Version } from '../../../swarm/versions/version.ts';
import type { DetectedProblem, Explanation } from './problem.ts';

type Deps = { state: Pick<SwarmState, 'service'>; versions: Pick<VersionStore, 'list'> };

const isServiceRollback = (step: NextStep | undefined): boolean => step?.mutation?.name === 'rollbackService';

const withoutDigest = (image: string | null | undefined): string | undefined => image?.split('@', 1)[0];

/** A service with another image than in the deployment was updated on its own since. */
const isFromUnsuccessfulDeployment = (
  { name, image }: { name: string; image: string | null },
  [newest, ...earlier]: readonly Version[],
): boolean =>
  newest?.cause === 'DEPLOY' &&
  !isGoodVersion(newest) &&
  earlier.some(isGoodVersion) &&
  withoutDigest(newest.images.find(({ service }) => service === name)?.image) === withoutDigest(image);

const replaceRollback = <Steps extends Explanation>(steps: Steps, step: NextStep): Steps => ({
  ...steps,
  ...(isServiceRollback(steps.next) && { next: step }),
  ...(isServiceRollback(steps.alternative) && { alternative: step }),
});

const refineRollback = async (
  { state, versions }: Deps,
  finding: DetectedProblem,
): Promise<DetectedProblem> => {
  const { subject, stackExplanation } = finding;
  const clusterId = finding.clusterId ?? '';
  const service = state.service(clusterId, subject.id);
  const stack = service && getStackName(service);
  if (!service || !stack) return finding;
  // Problems must also be listed while the database fails.
  const history = await versions.list({ clusterId, kind: 'STACK', name: stack }).catch(() => []);
  if (!isFromUnsuccessfulDeployment(service, history)) return finding;
  const step = mutationStep('Roll back the stack', skep.rollBackStack(stack), clusterId);
  return {
    ...replaceRollback(finding, step),
    ...(stackExplanation && { stackExplanation: replaceRollback(stackExplanation, step) }),
  };
};

export const refineRollbacks = (
  deps: Deps,
  findings: readonly DetectedProblem[],
): Promise<DetectedProblem[]> =>
  mapInSlices(findings, (finding) =>
    [finding.next, finding.alternative].some(isServiceRollback) ? refineRollback(deps, finding) : finding,
  );
