// Checks that Skep records an outage for each power failure and a gap for each kill, and no outage for anything planned.
import { callEngine } from '../../../lab/engines/engine-http.ts';
import { listCopiedNodes } from './engine-state.ts';
import type { MachineLab } from './lab.ts';
import type { PowerFailure } from './past.ts';
import { readGaps, readOutages } from './skep-history.ts';
import { compare } from './violation.ts';

type Json = Record<string, any>;

export type OutageCheck = () => Promise<string[]>;

/** The agent and the engine lose power at once, so the agent may still report that its engine is gone. */
const powerFailureCauses = ['HOST_UNREACHABLE', 'ENGINE_DOWN'];
/** How much earlier than Skep the managers can mark a node as Down. */
const maxDelayMs = 30_000;

export const isInGap = ({ startedAt, endedAt }: Json, at: Date): boolean =>
  new Date(startedAt) <= at && (endedAt === null || at <= new Date(endedAt));

const checkOutage = ({ nodeId, hostId, causedAt, end }: PowerFailure, outage: Json): string[] => {
  const { isStartExact, startedAt, isEndExact, endedAt, summary, machineName } = outage;
  const name = `the outage of ${nodeId} ("${summary}")`;
  return [
    ...compare(name, outage, { hostId, endReason: end?.reason ?? null }),
    ...(isStartExact && new Date(startedAt) < causedAt ? [`${name} starts before its cause`] : []),
    ...(end && endedAt && isEndExact && new Date(endedAt) < end.causedAt ? [`${name} ends too early`] : []),
    ...(summary.includes(machineName) ? [] : [`${name} does not name its machine`]),
  ];
};

/** Whether a manager's own events show that it marked the node as Down at that time. */
const wasMarkedDown = async ({ model, system }: MachineLab, outage: Json): Promise<boolean> => {
  const since = Math.floor((Date.parse(outage.startedAt) - maxDelayMs) / 1_000);
  const path = `/events?since=${since}&until=${Math.floor(system.now().getTime() / 1_000)}`;
  for (const { host } of model.state.engines.filter(({ isManager }) => isManager)) {
    const { text } = await callEngine(host.socketPath, { method: 'GET', path });
    if (text.split('\n').some((line) => line.includes(outage.nodeId) && line.includes('"state.new":"down"')))
      return true;
  }
  return false;
};

/** A running machine can miss its heartbeats: while it shares its node with a copy, or if the test's machine is busy. */
const isMissedHeartbeat = async (lab: MachineLab, outage: Json): Promise<boolean> => {
  if (!['NO_HEARTBEAT', 'UNKNOWN'].includes(outage.cause) || outage.endReason !== 'RECOVERED') return false;
  const { state } = lab.model;
  const copiedIds = [...state.formerlyCopiedIds, ...listCopiedNodes(state).map(({ id }) => id)];
  return copiedIds.includes(outage.nodeId) || wasMarkedDown(lab, outage);
};

export const createOutageCheck = (lab: MachineLab): OutageCheck => {
  const { model, system } = lab;
  /** An engine keeps its events only for a while, so each outage is explained once. */
  const explainedIds = new Set<string>();

  return async () => {
    const gaps = await readGaps(system.graphql);
    const violations = model.blindMoments.flatMap(({ at, cause }) =>
      gaps.some((gap) => gap.cause === cause && isInGap(gap, at))
        ? []
        : `no gap ${cause} covers ${at.toISOString()}`,
    );
    const outages = new Set((await readOutages(system.graphql)).filter(({ id }) => !explainedIds.has(id)));
    for (const failure of model.powerFailures) {
      const outage = [...outages].find(
        ({ nodeId, cause }) => nodeId === failure.nodeId && powerFailureCauses.includes(cause),
      );
      if (outage) violations.push(...checkOutage(failure, outage));
      else if (!failure.isOptional) violations.push(`no outage says that ${failure.nodeId} lost power`);
      if (outage) outages.delete(outage);
    }
    for (const outage of outages) {
      if (await isMissedHeartbeat(lab, outage)) explainedIds.add(outage.id);
      else violations.push(`an outage without a fault: ${JSON.stringify(outage)}`);
    }
    return violations;
  };
};
