// What somebody typed about a service: the input that it makes, and what differs from before.
import { getAtPath } from '../../../shared/json.ts';
import type { ServiceOptionsQuery } from '../../generated/documents.ts';
import type { Changed } from './difference.tsx';
import { type Kind, kinds, linesOf } from './kinds.ts';
import { groups, type Option } from './options.ts';

export type ServiceOptions = NonNullable<ServiceOptionsQuery['service']>;
export type Variable = { id: number; name: string; value: string };
export type Draft = { texts: Readonly<Record<string, string>>; env: readonly Variable[] };

export const emptyDraft: Draft = { texts: {}, env: [] };

const textOf = (service: ServiceOptions, { at, kind, choices }: Option): string => {
  const value = getAtPath(service, at);
  if (value === null || value === undefined) return '';
  const text = (kinds[kind] as Kind).write(value as never);
  return choices ? text.toUpperCase().replaceAll('-', '_') : text;
};

type DockerPort = { PublishedPort?: number; TargetPort: number; Protocol?: string; PublishMode?: string };

/** As they were asked for: a port that Docker chose stays open. Where that was not read, as they are. */
const portsOf = ({ docker, ports }: ServiceOptions): ServiceOptions['ports'] => {
  if (!docker) return ports;
  const asked = getAtPath(docker, 'Spec.EndpointSpec.Ports') as readonly DockerPort[] | null | undefined;
  return (asked ?? []).map(({ PublishedPort, TargetPort, Protocol = 'tcp', PublishMode = 'ingress' }) => ({
    published: PublishedPort || null,
    target: TargetPort,
    protocol: Protocol,
    mode: PublishMode,
  }));
};

/** @param nameOf of a network */
export const draftOf = (service: ServiceOptions, nameOf: (id: string) => string): Draft => {
  const seen = { ...service, ports: portsOf(service), networks: service.networks.map(nameOf) };
  return {
    texts: Object.fromEntries(
      groups.flatMap(({ options }) => options).map((option) => [option.at, textOf(seen, option)]),
    ),
    env: service.env.map(({ name, value }, id) => ({ id, name, value: value ?? '' })),
  };
};

/** Undefined: it is not understood, or cannot be empty. */
const readValue = (text: string, { kind, isLimit }: Option): unknown => {
  const { read, isList } = kinds[kind] as Kind;
  if (text.trim() === '' && !isList) return isLimit ? 0 : undefined;
  return read(text);
};

const errorOf = (text: string, { kind }: Option): string => {
  if (text.trim() === '') return 'This cannot be emptied here. Use “Edit the specification”.';
  const { example } = kinds[kind] as Kind;
  return example ? `This is not understood. Write it like ${example}.` : 'This is not understood.';
};

const given = (env: readonly Variable[]): { name: string; value: string }[] =>
  env.filter(({ name }) => name.trim() !== '').map(({ name, value }) => ({ name: name.trim(), value }));

/** Names alone: values may be secret. */
const envChange = (before: Draft, after: Draft): Changed | null => {
  const [old, now] = [given(before.env), given(after.env)];
  if (JSON.stringify(old) === JSON.stringify(now)) return null;
  const values = new Map(old.map(({ name, value }) => [name, value]));
  return {
    label: 'Variable',
    before: old.map(({ name }) => name),
    after: now.map(({ name, value }) =>
      values.has(name) && values.get(name) !== value ? `${name}, with another value` : name,
    ),
  };
};

export type Changes = {
  /** Only what differs. */
  input: Record<string, unknown>;
  changes: readonly Changed[];
  /** By `at`. */
  errors: Readonly<Record<string, string>>;
};

export const changesOf = (before: Draft, after: Draft): Changes => {
  const input: Record<string, unknown> = {};
  const changes: Changed[] = [];
  const errors: Record<string, string> = {};
  for (const { title, options, hasSharedLabels } of groups)
    for (const option of options) {
      const { at, label, choices } = option;
      const [old, now] = [before.texts[at] ?? '', after.texts[at] ?? ''];
      if (old.trim() === now.trim()) continue;
      const value = readValue(now, option);
      if (value === undefined) {
        errors[at] = errorOf(now, option);
        continue;
      }
      const [key = '', inner] = at.split('.');
      input[key] = inner ? { ...(input[key] as object), [inner]: value } : value;
      const shown = (text: string): string[] => linesOf(text).map((line) => choices?.[line] ?? line);
      const name = hasSharedLabels ? `${title}, ${label.toLowerCase()}` : label;
      changes.push({ label: name, before: shown(old), after: shown(now) });
    }
  const env = envChange(before, after);
  if (env) {
    input.env = given(after.env);
    changes.push(env);
  }
  return { input, changes, errors };
};
