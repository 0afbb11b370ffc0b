// The state of the service form. Converts a service to a draft, and an edited draft to mutation input and a
// list of changes.
import { getAtPath } from '../../../shared/json.ts';
import type { InspectedService } from '../../../shared/service-spec.ts';
import type { ServiceOptionsQuery } from '../../generated/documents.ts';
import type { OptionChange } from './change-preview.tsx';
import { type FieldCodec, fieldCodecs, splitLines } from './field-codecs.ts';
import { optionGroups, type ServiceOption } from './options.ts';

export type ServiceOptions = NonNullable<ServiceOptionsQuery['service']>;
export type EnvVariable = { id: number; name: string; value: string };
export type ServiceDraft = { texts: Readonly<Record<string, string>>; env: readonly EnvVariable[] };

export const emptyDraft: ServiceDraft = { texts: {}, env: [] };

const formatOption = (service: ServiceOptions, { path, kind, choices }: ServiceOption): string => {
  const value = getAtPath(service, path);
  if (value === null || value === undefined) return '';
  const text = (fieldCodecs[kind] as FieldCodec).format(value as never);
  return choices ? text.toUpperCase().replaceAll('-', '_') : text;
};

/**
 * Returns the ports as the spec requests them, so a port that Docker assigned stays unspecified. If the spec
 * was not fetched, returns the actual ports.
 */
const getRequestedPorts = ({ docker, ports }: ServiceOptions): ServiceOptions['ports'] => {
  if (!docker) return ports;
  const specPorts = (docker as InspectedService).Spec?.EndpointSpec?.Ports;
  return (specPorts ?? []).map(({ PublishedPort, TargetPort, Protocol, PublishMode }) => ({
    published: PublishedPort || null,
    target: TargetPort ?? 0,
    protocol: Protocol ?? 'tcp',
    mode: PublishMode ?? 'ingress',
  }));
};

/** @param getNetworkName resolves a network id to its name. */
export const toServiceDraft = (
  service: ServiceOptions,
  getNetworkName: (id: string) => string,
): ServiceDraft => {
  const resolved = {
    ...service,
    ports: getRequestedPorts(service),
    networks: service.networks.map(getNetworkName),
  };
  return {
    texts: Object.fromEntries(
      optionGroups
        .flatMap(({ options }) => options)
        .map((option) => [option.path, formatOption(resolved, option)]),
    ),
    env: service.env.map(({ name, value }, id) => ({ id, name, value: value ?? '' })),
  };
};

/** Returns undefined if the text is invalid, or is empty where a value is required. */
const parseOption = (text: string, { kind, isLimit }: ServiceOption): unknown => {
  const { parse, isList } = fieldCodecs[kind] as FieldCodec;
  if (text.trim() === '' && !isList) return isLimit ? 0 : undefined;
  return parse(text);
};

const describeParseError = (text: string, { kind }: ServiceOption): string => {
  if (text.trim() === '') return 'This cannot be emptied here. Use “Edit the specification”.';
  const { example } = fieldCodecs[kind] as FieldCodec;
  return example ? `This is not understood. Write it like ${example}.` : 'This is not understood.';
};

const toEnvInput = (env: readonly EnvVariable[]): { name: string; value: string }[] =>
  env.filter(({ name }) => name.trim() !== '').map(({ name, value }) => ({ name: name.trim(), value }));

/** Lists only names, because values may be secret. */
const diffEnv = (before: ServiceDraft, after: ServiceDraft): OptionChange | null => {
  const [oldValue, newValue] = [toEnvInput(before.env), toEnvInput(after.env)];
  if (JSON.stringify(oldValue) === JSON.stringify(newValue)) return null;
  const values = new Map(oldValue.map(({ name, value }) => [name, value]));
  return {
    label: 'Variable',
    before: oldValue.map(({ name }) => name),
    after: newValue.map(({ name, value }) =>
      values.has(name) && values.get(name) !== value ? `${name}, with another value` : name,
    ),
  };
};

export type DraftDiff = {
  /** Contains only the fields that changed. */
  input: Record<string, unknown>;
  changes: readonly OptionChange[];
  /** Error messages by option path. */
  errors: Readonly<Record<string, string>>;
};

export const diffDrafts = (before: ServiceDraft, after: ServiceDraft): DraftDiff => {
  const input: Record<string, unknown> = {};
  const changes: OptionChange[] = [];
  const errors: Record<string, string> = {};
  for (const { title, options, hasSharedLabels } of optionGroups)
    for (const option of options) {
      const { path, label, choices } = option;
      const [oldValue, newValue] = [before.texts[path] ?? '', after.texts[path] ?? ''];
      if (oldValue.trim() === newValue.trim()) continue;
      const value = parseOption(newValue, option);
      if (value === undefined) {
        errors[path] = describeParseError(newValue, option);
        continue;
      }
      const [key = '', nestedKey] = path.split('.');
      input[key] = nestedKey ? { ...(input[key] as object), [nestedKey]: value } : value;
      const toDisplayLines = (text: string): string[] =>
        splitLines(text).map((line) => choices?.[line] ?? line);
      const name = hasSharedLabels ? `${title}, ${label.toLowerCase()}` : label;
      changes.push({ label: name, before: toDisplayLines(oldValue), after: toDisplayLines(newValue) });
    }
  const env = diffEnv(before, after);
  if (env) {
    input.env = toEnvInput(after.env);
    changes.push(env);
  }
  return { input, changes, errors };
};
