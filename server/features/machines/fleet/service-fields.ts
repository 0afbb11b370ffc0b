// Normalizes the declared and actual fields of a service, so that they can be compared.

import type { Network } from '../../../../protocol/results/networks.ts';
import {
  defaultRestartPolicy,
  defaultStopGraceSeconds,
  defaultUpdateConfig,
} from '../../../../shared/service-defaults.ts';
import { withoutPinFields } from '../../../swarm/services/data/pins/keep-pin.ts';
import type { FileReferenceInput, ServiceOptionsInput } from '../../../swarm/services/options.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';

type Label = { key: string; value: string };

/** Rounds seconds and CPUs to billionths, the precision with which managers store them. */
const roundToNano = (value: number): number => Math.round(value * 1e9) / 1e9;

/**
 * Normalizes an image name: `nginx` and `docker.io/library/nginx:latest` are equal. The Docker CLI pins a
 * service's image to a digest, so the digest is compared only if one is declared.
 */
export const normalizeImage = (image: string, withDigest: boolean): string => {
  const [reference = '', digest] = image.split('@', 2);
  const bare = reference.replace(/^(?:index\.)?docker\.io\//, '').replace(/^library\//, '');
  const isTagged = /:[^/]+$/.test(bare);
  if (withDigest && digest !== undefined) return `${bare.replace(/:[^/:]+$/, '')}@${digest}`;
  return isTagged ? bare : `${bare}:latest`;
};

export const normalizeConstraint = (text: string): string => text.trim().replace(/\s*(==|!=)\s*/, ' $1 ');
const normalizeCapability = (name: string): string => name.replace(/^CAP_/, '');

const toSortedLabels = (labels: readonly Label[]): Record<string, string> =>
  Object.fromEntries(
    [...labels].sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ key, value }) => [key, value]),
  );
const toSortedSet = (list: readonly string[]): string[] => [...new Set(list)].sort();
/** For lists whose order does not matter. */
const sortByJson = <T>(list: readonly T[]): T[] =>
  [...list].sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));

/** Docker's defaults, with the field names and units of the API. */
const defaultUpdatePolicy = {
  parallelism: defaultUpdateConfig.Parallelism,
  delaySeconds: 0,
  failureAction: defaultUpdateConfig.FailureAction,
  monitorSeconds: defaultUpdateConfig.Monitor / 1e9,
  maxFailureRatio: defaultUpdateConfig.MaxFailureRatio,
  order: defaultUpdateConfig.Order,
};
const defaultRestart = {
  condition: defaultRestartPolicy.Condition,
  delaySeconds: defaultRestartPolicy.Delay / 1e9,
  maxAttempts: defaultRestartPolicy.MaxAttempts,
  windowSeconds: 0,
};
const noResources = { cpuLimit: 0, memoryLimitBytes: 0, cpuReservation: 0, memoryReservationBytes: 0 };

export type ComparedField = { path: string; declared: unknown; actual: unknown };

/** Pairs each declared field of a nested object with its actual value, or with the default. */
const compareNestedFields = (
  path: string,
  desired: Readonly<Record<string, string | number | null>> | null,
  actual: Readonly<Record<string, string | number | null>> | null,
  defaults: Readonly<Record<string, string | number>>,
): ComparedField[] =>
  Object.entries(desired ?? {}).flatMap(([field, value]) =>
    value === null
      ? []
      : [
          {
            path: `${path}.${field}`,
            declared: typeof value === 'number' ? roundToNano(value) : value,
            actual: actual?.[field] ?? defaults[field] ?? null,
          },
        ],
  );

/** More specific entries come first; otherwise a less specific one could take the only match of another. */
const sortBySpecificity = <T extends object>(list: readonly T[]): T[] => {
  const countSetFields = (item: T): number => Object.values(item).filter((value) => value !== null).length;
  return [...list].sort((a, b) => countSetFields(b) - countSetFields(a));
};

type ServiceFile = Service['secrets'][number];
const matchesFile = ({ ref, ...desired }: FileReferenceInput, file: ServiceFile): boolean =>
  (ref === file.id || ref === file.name) &&
  (desired.fileName === null || desired.fileName === file.fileName) &&
  (desired.uid === null || desired.uid === file.uid) &&
  (desired.gid === null || desired.gid === file.gid) &&
  (desired.mode === null || desired.mode === file.mode);

/** Replaces each actual file with the declaration that matches it, so that undeclared fields are ignored. */
const toComparableFiles = (
  desired: readonly FileReferenceInput[],
  files: readonly ServiceFile[],
): unknown[] => {
  const unmatched = sortBySpecificity(desired);
  return files.map((file) => {
    const index = unmatched.findIndex((candidate) => matchesFile(candidate, file));
    if (index >= 0) return unmatched.splice(index, 1)[0];
    const { name, fileName, uid, gid, mode } = file;
    return { ref: name, fileName, uid, gid, mode };
  });
};

const toComparablePorts = (
  desired: NonNullable<ServiceOptionsInput['ports']>,
  ports: Service['ports'],
): unknown[] => {
  const unmatched = sortBySpecificity(desired);
  return ports.map((port) => {
    const index = unmatched.findIndex((candidate) =>
      Object.entries(candidate).every(
        ([field, value]) => value === null || value === port[field as keyof typeof port],
      ),
    );
    return index >= 0 ? unmatched.splice(index, 1)[0] : port;
  });
};

/** A service may reference a network by id. Known ids are replaced with names. */
const resolveNetworkNames = (refs: readonly string[], networks: readonly Network[]): string[] =>
  toSortedSet(refs.map((ref) => networks.find(({ id }) => id === ref)?.name ?? ref));

/** Pairs each declared field with its actual value, both in the same normalized form. */
export const compareServiceFields = (
  desired: ServiceOptionsInput,
  deployed: Service,
  networks: readonly Network[],
): ComparedField[] => {
  const service = withoutPinFields(deployed);
  const compareField = <Field extends keyof ServiceOptionsInput>(
    path: Field,
    toPair: (declared: NonNullable<ServiceOptionsInput[Field]>) => [declared: unknown, actual: unknown],
  ): ComparedField[] => {
    const value = desired[path];
    if (value === null) return [];
    const [declared, actual] = toPair(value);
    return [{ path, declared, actual }];
  };
  return [
    ...compareField('image', (image) => {
      const isPinned = image.includes('@');
      return [normalizeImage(image, isPinned), normalizeImage(service.image ?? '', isPinned)];
    }),
    ...compareField('command', (list) => [list, service.command]),
    ...compareField('args', (list) => [list, service.args]),
    ...compareField('user', (user) => [user, service.user]),
    ...compareField('workingDirectory', (path) => [path, service.workingDirectory]),
    ...compareField('stopGraceSeconds', (seconds) => [
      roundToNano(seconds),
      service.stopGraceSeconds ?? defaultStopGraceSeconds,
    ]),
    ...compareField('labels', (labels) => [toSortedLabels(labels), toSortedLabels(service.labels)]),
    ...compareField('containerLabels', (labels) => [
      toSortedLabels(labels),
      toSortedLabels(service.containerLabels),
    ]),
    ...compareField('mounts', (mounts) => [sortByJson(mounts), sortByJson(service.mounts)]),
    ...compareField('secrets', (files) => [
      sortByJson(files),
      sortByJson(toComparableFiles(files, service.secrets)),
    ]),
    ...compareField('configs', (files) => [
      sortByJson(files),
      sortByJson(toComparableFiles(files, service.configs)),
    ]),
    ...compareField('capabilitiesAdd', (names) => [
      toSortedSet(names.map(normalizeCapability)),
      toSortedSet(service.capabilitiesAdd.map(normalizeCapability)),
    ]),
    ...compareField('constraints', (list) => [
      toSortedSet(list.map(normalizeConstraint)),
      toSortedSet(service.constraints.map(normalizeConstraint)),
    ]),
    ...compareField('preferences', (list) => [list, service.preferences]),
    ...compareField('maxReplicasPerNode', (max) => [max, service.maxReplicasPerNode ?? 0]),
    ...compareField('replicas', (count) => [count, service.mode === 'REPLICATED' ? service.replicas : null]),
    ...compareNestedFields('resources', desired.resources, service.resources, noResources),
    ...compareNestedFields('restartPolicy', desired.restartPolicy, service.restartPolicy, defaultRestart),
    ...compareNestedFields('updateConfig', desired.updateConfig, service.updateConfig, defaultUpdatePolicy),
    ...compareNestedFields(
      'rollbackConfig',
      desired.rollbackConfig,
      service.rollbackConfig,
      defaultUpdatePolicy,
    ),
    ...compareField('networks', (refs) => [
      resolveNetworkNames(refs, networks),
      resolveNetworkNames(service.networks, networks),
    ]),
    ...compareField('endpointMode', (mode) => [mode, service.endpointMode]),
    ...compareField('ports', (ports) => [
      sortByJson(ports),
      sortByJson(toComparablePorts(ports, service.ports)),
    ]),
  ];
};
