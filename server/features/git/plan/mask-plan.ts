// Removes stored values from the plan of a followed stack. The files may come from an untrusted branch, which can put a
// variable anywhere, so a change is hidden by where the variable is used and not by what the change contains.
import { isObject } from '../../../../shared/json.ts';
import { imageLabel } from '../../../../stack-file/conversion.ts';
import type { Change } from '../../../platform/events/event.ts';
import type { StepSummary } from '../../stacks/plan/step.ts';
import {
  hiddenValue,
  isDisplayed,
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
    logging: ['LogDriver'],
    extra_hosts: ['Hosts'],
    'deploy.labels': ['Labels'],
    'deploy.replicas': ['Replicas', 'MaxConcurrent', 'TotalCompletions'],
    'deploy.resources': ['Resources'],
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
    const maskValue = (value: unknown): unknown =>
      affecting.length === 0 || value === null || value === 'hidden'
        ? mapStrings(value, maskKnown)
        : hiddenValue;
    const hasStoredKey = affecting.some(({ isInKey, field }) => isInKey && field !== 'image');
    return {
      path: hasStoredKey ? path.replace(/\..*/s, `.${hiddenValue}`) : maskKnown(path),
      old: maskValue(change.old),
      new: maskValue(change.new),
    };
  };

  const maskStep = (step: StepSummary, stack: string): StepSummary => {
    const isService = step.kind === 'SERVICE';
    const section = `${step.kind.toLowerCase()}s.`;
    const stepUses = isService
      ? [
          ...uses.filter(({ object }) => object === `${section}${step.name.slice(stack.length + 1)}`),
          ...declarationUses,
        ]
      : uses.filter(
          ({ object, field }) =>
            object.startsWith(section) || (step.kind === 'CONFIG' && field === 'volumes'),
        );
    const maskText = (text: string): string => maskKnown(maskMessage(text, stepUses));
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
      overwrites: maskChanges(step.overwrites),
      problems: step.problems.map(maskText),
      waits: step.waits && maskText(step.waits),
    };
  };

  return { maskStep, maskKnown, maskText: (text: string): string => maskKnown(maskMessage(text, uses)) };
};
