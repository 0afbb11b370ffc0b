// Plans what is still missing in the new cluster. A rebuild plans again before each stage, and when it is run again.
import { Failure, toFailureInfo } from '../../../platform/failure.ts';
import { type RebuildContext, readContext } from './context.ts';
import { listDataPlaces, readSourceStates } from './data-places.ts';
import type { RebuildDeps } from './deps.ts';
import type { FileValues, RebuildOptions } from './input.ts';
import { planNodes } from './node-steps.ts';
import { planFiles, planNetworks, planSettings } from './object-steps.ts';
import { listServicesToCreate, planServices } from './service-steps.ts';
import { type PlanPart, stages } from './step.ts';

export type RebuildPlan = PlanPart & { context: RebuildContext };

const maxListedRefusals = 20;

/** Joins the refusals, one on each line, so that the user can resolve all of them at once. */
export const joinRefusals = (refusals: readonly Failure[]): Failure | null => {
  const listed = refusals.slice(0, maxListedRefusals).map(toFailureInfo);
  const more = refusals.length > listed.length ? `\nand ${refusals.length - listed.length} more` : '';
  const hints = [...new Set(listed.flatMap(({ hint }) => hint ?? []))];
  if (!listed[0] || refusals.length === 1) return refusals[0] ?? null;
  return new Failure(
    listed[0].code,
    listed.map(({ message }) => message).join('\n') + more,
    hints.join('\n'),
    { isMultiline: true },
  );
};

/** @throws Failure if the new cluster cannot be read or changed. */
export const planRebuild = async (
  deps: RebuildDeps,
  options: RebuildOptions,
  values: FileValues,
): Promise<RebuildPlan> => {
  const context = await readContext(deps, options, values);
  const services = listServicesToCreate(context);
  const placesByService = new Map(
    services.map((service) => [service, listDataPlaces(deps, context, service)]),
  );
  // A paused node that has data stays active, because its service could not start otherwise.
  const dataNodes = new Set(
    [...placesByService].flatMap(([{ isScheduled }, places]) =>
      isScheduled ? [] : places.map(({ node }) => node),
    ),
  );
  for (const node of context.nodes)
    if (
      node.availability === 'ACTIVE' &&
      !dataNodes.has(node) &&
      (!node.current || context.current.services.length === 0)
    )
      node.availability = node.predecessor?.availability ?? 'ACTIVE';
  const parts = [
    planNodes(context),
    planSettings(context),
    planFiles(context, services),
    planNetworks(context),
    await planServices(
      deps,
      context,
      placesByService,
      await readSourceStates(deps, context, placesByService),
    ),
  ];
  return {
    context,
    steps: parts
      .flatMap(({ steps }) => steps)
      .sort((a, b) => stages.indexOf(a.stage) - stages.indexOf(b.stage)),
    warnings: parts.flatMap(({ warnings }) => warnings),
    refusals: parts.flatMap(({ refusals }) => refusals),
  };
};
