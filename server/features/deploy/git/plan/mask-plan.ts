// Removes stored values from the plan of a followed stack. The files may come from an untrusted branch, which can put a
// variable anywhere, so a change is hidden by where the variable is used and not by what the change contains.
import { isObject } from '../../../../../shared/json.ts';
import { imageLabel } from '../../../../../stack-file/conversion.ts';
import type { Diagnostic } from '../../../../../stack-file/value.ts';
import type { Change } from '../../../../platform/events/event.ts';
import type { StepSummary } from '../../stacks/plan/step.ts';
import {
  hiddenValue,
  isDisplayed,
  maskDiagnostic,
  maskMessage,
  replaceValues,
  type StoredValueUse,
  tryMask,
} from '../inputs/stored-values.ts';

/** The first segments of the paths of the changes that a field of a service can cause. */
const changeRootsByField: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    image: ['Image'],
    labels: ['ContainerLabels'],
    environment: ['Env'],
    env_file: ['Env'],
    entrypoint: ['Command'],
    command: ['Args'],
    hostname: ['Hostname'],
    user: ['User'],
    healthcheck: ['Healthcheck'],
    ports: ['EndpointSpec'],
    networks: ['Networks'],
    secrets: ['Secrets'],
    configs: ['Configs'],
    // With `--mounts-as-configs`, a mount becomes configs.
    volumes: ['Mounts', 'Configs'],
    working_dir: ['Dir'],
    cap_add: ['CapabilityAdd', 'CapabilityDrop'],
    stop_grace_period: ['StopGracePeriod'],
    logging: ['LogDriver'],
    extra_hosts: ['Hosts'],
    'deploy.labels': ['Labels'],
    'deploy.replicas': ['Replicas', 'MaxConcurrent', 'TotalCompletions'],
    'deploy.resources': ['Resources'],
    'deploy.restart_policy': ['RestartPolicy'],
    'deploy.update_config': ['UpdateConfig'],
    'deploy.rollback_config': ['RollbackConfig'],
    'deploy.placement': ['Placement'],
  }),
);
const knownRoots: ReadonlySet<string> = new Set([...changeRootsByField.values()].flat());

/** A field or path that is not in the table counts as affected. */
const affectsChange = ({ field }: StoredValueUse, path: string): boolean => {
  const root = path.replace(/\..*/s, '');
  if (!knownRoots.has(root) || (field === 'image' && path === `Labels.${imageLabel}`)) return true;
  return changeRootsByField.get(field)?.includes(root) ?? true;
};

/** Running services may hold values anywhere. Shorter ones would be found in ordinary words and numbers. */
const minSearchedLength = 6;

const mapStrings = (value: unknown, map: (text: string) => string): unknown => {
  if (typeof value === 'string') return map(value);
  if (Array.isArray(value)) return value.map((item) => mapStrings(item, map));
  if (!isObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [map(key), mapStrings(item, map)]));
};

/** The name, driver and options of a network, volume, secret or config reach the services that use it. */
const toServiceUse = (use: StoredValueUse): StoredValueUse[] => {
  const [section = ''] = use.object.split('.');
  const reachesServices = section === 'volumes' || use.field === 'name' || use.field === 'external';
  return section !== 'services' && reachesServices ? [{ ...use, field: section, isInKey: false }] : [];
};

export type PlanMask = ReturnType<typeof createPlanMask>;

/** @param allUses where the planned files and the deployed ones use stored values. */
export const createPlanMask = (allUses: readonly StoredValueUse[]) => {
  const uses = allUses.filter(isDisplayed);
  const searched = [...new Set(allUses.map(({ value }) => value))].filter(
    (value) => value.length >= minSearchedLength,
  );
  const maskKnown = (text: string): string => replaceValues(text, searched);
  const declarationUses = uses.flatMap(toServiceUse);

  const maskChange = ({ path, ...change }: Change, stepUses: readonly StoredValueUse[]): Change => {
    const affecting = stepUses.filter((use) => affectsChange(use, path));
    const isShown = (value: unknown): boolean =>
      affecting.length === 0 || value === null || value === 'hidden';
    // Searching what the branch wrote would tell it which of its guesses is a stored value.
    const shownPath = change.old === null ? path : maskKnown(path);
    return {
      path: affecting.some(({ isInKey }) => isInKey) ? path.replace(/\..*/s, `.${hiddenValue}`) : shownPath,
      old: isShown(change.old) ? mapStrings(change.old, maskKnown) : hiddenValue,
      new: isShown(change.new) ? change.new : hiddenValue,
    };
  };

  const listStepUses = ({ kind, name }: StepSummary, stack: string): StoredValueUse[] => {
    if (kind === 'SERVICE')
      return [
        ...uses.filter(({ object }) => object === `services.${name.slice(stack.length + 1)}`),
        ...declarationUses,
      ];
    const section = `${kind.toLowerCase()}s`;
    return uses.filter(
      ({ object, field }) =>
        object.startsWith(`${section}.`) || field === section || (kind === 'CONFIG' && field === 'volumes'),
    );
  };

  const maskStepText = (text: string, step: StepSummary | undefined, stack: string): string =>
    maskKnown(maskMessage(text, step ? listStepUses(step, stack) : uses));

  const maskStep = (step: StepSummary, stack: string): StepSummary => {
    const isService = step.kind === 'SERVICE';
    const stepUses = listStepUses(step, stack);
    const maskText = (text: string): string => maskStepText(text, step, stack);
    const maskChanges = (changes: readonly Change[]): Change[] =>
      changes.map((change) =>
        maskChange(change, isService ? stepUses : stepUses.map((use) => ({ ...use, field: '' }))),
      );
    return {
      kind: step.kind,
      id: step.id,
      does: step.does,
      reason: step.reason,
      place: step.place,
      restarts: step.restarts,
      stops: step.stops,
      name: isService ? step.name : (tryMask(step.name, stepUses) ?? hiddenValue),
      image:
        step.image && (stepUses.some(({ field }) => field === 'image') ? hiddenValue : maskKnown(step.image)),
      changes: maskChanges(step.changes),
      // Both sides of these come from the cluster.
      overwrites: maskChanges(step.overwrites).map((change) => ({
        ...change,
        path: maskKnown(change.path),
        new: mapStrings(change.new, maskKnown),
      })),
      problems: step.problems.map(maskText),
      waits: step.waits && maskText(step.waits),
    };
  };

  const maskWarning = (warning: Diagnostic): Diagnostic => {
    const masked = maskDiagnostic(warning, allUses);
    return { ...masked, message: maskKnown(maskMessage(masked.message, declarationUses)) };
  };

  return {
    maskStep,
    maskStepText,
    maskWarning,
    maskText: (text: string): string => maskStepText(text, undefined, ''),
  };
};
