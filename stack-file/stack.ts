// Converts stack files to the desired services, networks, secrets and configs, as Docker specs with their
// source lines. https://github.com/docker/cli/blob/master/cli/command/stack/deploy_composefile.go
import {
  type ConversionContext,
  isPredefinedNetwork,
  type Json,
  omitEmpty,
  omitEmptyMap,
  toScopedName,
  withNamespace,
} from './conversion.ts';
import { createDiagnostics, summarizeWarnings } from './diagnostics.ts';
import { checkName, checkPorts, maxDataBytes } from './engine-rules.ts';
import type { SecretOrConfig, StackFile } from './file-schema.ts';
import { readInlineData } from './inline-data.ts';
import { checkReferencedSize, LimitError, stackLimits } from './limits.ts';
import { type LoadEnvironment, type LoadedStack, loadStack } from './load.ts';
import { getNetworkKeys, toServiceSpec } from './service-spec.ts';
import { isSopsEncrypted, sopsWarning } from './sops.ts';
import { createSpecSizeCheck } from './spec-size.ts';
import { compareUtf8, type Diagnostic, type SourceLocation, StackFileError } from './value.ts';
import type { SourceFile } from './yaml.ts';

/** `key` is the object's key in the file, and `name` is its name in Docker. */
type StackObject = { key: string; name: string; place: SourceLocation };
/** `spec` is a ServiceSpec, a network creation request, or a SecretSpec or ConfigSpec without its data. */
export type DesiredObject = StackObject & { spec: Json };
/**
 * `data` is null if a driver provides it. `replaces` is the name of the object that holds the previous value.
 */
export type DesiredSecretOrConfig = DesiredObject & {
  data: Uint8Array | null;
  replaces?: string /** The path of a file that was left out. */;
  missingFile?: string;
};
/** An object that must already exist. */
export type ExternalObject = StackObject & { kind: 'NETWORK' | 'SECRET' | 'CONFIG' };

/** `written` is the source in the file, such as `./data`, and `source` is the absolute path. */
export type RelativeBind = { target: string; written: string; source: string };

/** Plain data, so that it can pass between threads. */
export type Stack = {
  name: string;
  services: (DesiredObject & {
    /** The image as written in the file. */ image: string;
    volumesPlace: SourceLocation;
    relativeBinds?: RelativeBind[];
  })[];
  networks: DesiredObject[];
  secrets: DesiredSecretOrConfig[];
  configs: DesiredSecretOrConfig[];
  external: ExternalObject[];
  /** The absolute paths of the env files that were read. */
  envFiles?: string[];
  warnings: Diagnostic[];
};

/** Stands in for an env file, secret or config whose content does not matter to the caller. */
export const ignoredFile: Uint8Array = new TextEncoder().encode('#');

type SortedEntries = <Value>(items: Record<string, Value> | undefined) => [string, Value][];
const sortedEntries: SortedEntries = (items = {}) =>
  Object.entries(items).sort(([a], [b]) => compareUtf8(a, b));

const convertNetworks = (file: StackFile, context: ConversionContext, locate: LoadedStack['locate']) => {
  const used = new Set(Object.values(file.services ?? {}).flatMap(getNetworkKeys));
  const [desired, external]: [DesiredObject[], ExternalObject[]] = [[], []];
  for (const key of [...used].sort(compareUtf8)) {
    const network = file.networks?.[key] ?? {};
    const base = { key, name: toScopedName(context, key, network), place: locate(['networks', key]) };
    if (network.external?.external) {
      if (!isPredefinedNetwork(base.name)) external.push({ ...base, kind: 'NETWORK' });
      continue;
    }
    checkName(context, 'network', { key, explicitName: network.name }, ['networks', key]);
    const { driver, config } = network.ipam ?? {};
    const Config = config?.map(({ subnet }) => omitEmpty({ Subnet: subnet }));
    const spec = omitEmpty({
      Driver: network.driver || 'overlay',
      Options: omitEmptyMap(network.driver_opts),
      Internal: network.internal,
      Attachable: network.attachable,
      IPAM: driver || config?.length ? omitEmpty({ Driver: driver, Config }) : undefined,
      Labels: withNamespace(context, network.labels),
    });
    desired.push({ ...base, spec });
  }
  return { desired, external };
};

const convertSecretsOrConfigs = (
  file: StackFile,
  kind: 'secrets' | 'configs',
  context: ConversionContext,
  { readFile: read, mayOmitFile }: Pick<LoadEnvironment, 'readFile' | 'mayOmitFile'>,
  locate: LoadedStack['locate'],
) => {
  const inUse = new Set(
    Object.values(file.services ?? {}).flatMap(({ [kind]: items = [], credential_spec: { config } = {} }) => [
      ...items.map(({ source }) => source),
      ...(kind === 'configs' ? [config] : []),
    ]),
  );
  const [desired, external]: [DesiredSecretOrConfig[], ExternalObject[]] = [[], []];
  for (const [key, object] of sortedEntries<SecretOrConfig>(file[kind])) {
    const objectPath = [kind, key];
    const base = { key, name: toScopedName(context, key, object), place: locate(objectPath) };
    if (object.external?.external) {
      if (inUse.has(key)) external.push({ ...base, kind: kind === 'secrets' ? 'SECRET' : 'CONFIG' });
      continue;
    }
    checkName(
      context,
      kind === 'secrets' ? 'secret' : 'config',
      { key, explicitName: object.name },
      objectPath,
    );
    const { driver, driver_opts, template_driver, file: path } = object;
    let data: Uint8Array | null = null;
    let isOmitted = false;
    if (driver && path) context.report(objectPath, 'has both driver and file; use one');
    else if (object.content !== undefined || object.environment !== undefined) {
      if ([driver, path, object.content, object.environment].filter((item) => item !== undefined).length > 1)
        context.report(objectPath, 'has more than one of file, content, environment and driver; use one');
      data = readInlineData(object, [kind, key], context);
    } else if (!driver && !path) context.report(objectPath, 'needs a file, or external: true');
    else if (path)
      try {
        data = read(path);
        if (data.length === 0)
          context.report([...objectPath, 'file'], `${path} is empty, which the engine refuses`);
        if (data.length > maxDataBytes[kind])
          context.report(
            [...objectPath, 'file'],
            `${path} has ${data.length} bytes; at most ${maxDataBytes[kind]} are possible`,
          );
      } catch (error) {
        if (mayOmitFile) isOmitted = true;
        else context.report([...objectPath, 'file'], `${path}: ${(error as Error).message}`);
      }
    if (data && isSopsEncrypted(data)) context.warn(objectPath, `${path ?? 'its value'} ${sopsWarning}`);
    const spec = omitEmpty({
      Name: base.name,
      Labels: withNamespace(context, object.labels),
      Driver: driver ? omitEmpty({ Name: driver, Options: omitEmptyMap(driver_opts) }) : undefined,
      Templating: template_driver ? { Name: template_driver } : undefined,
    });
    desired.push({ ...base, spec, data, ...(isOmitted && path && { missingFile: path }) });
  }
  return { desired, external };
};

/** @throws StackFileError with all problems */
export const readStack = (
  name: string,
  files: readonly SourceFile[],
  environment: LoadEnvironment,
): Stack => {
  const referenced = new Map<string, number>();
  // A file counts each time it is read, because each secret or config created from it is sent separately.
  const read: LoadEnvironment['readFile'] = (path, isEnvFile) => {
    const bytes = environment.readFile(path, isEnvFile);
    referenced.set(path, (referenced.get(path) ?? 0) + bytes.length);
    return bytes;
  };
  const { file, warnings, budget, locate, relativeSources } = loadStack(files, {
    ...environment,
    readFile: read,
  });
  const envFiles = [...referenced.keys()];
  const { problems, report, warn, fail } = createDiagnostics(locate, budget, warnings);
  const objectCount = [file.services, file.networks, file.secrets, file.configs].flatMap((items) =>
    Object.keys(items ?? {}),
  ).length;
  if (objectCount > stackLimits.objects)
    fail(
      [],
      `the stack has ${objectCount} services, networks, secrets and configs; the limit is ${stackLimits.objects}`,
    );
  const context: ConversionContext = {
    stack: name,
    budget,
    getVariable: environment.getVariable,
    report,
    warn,
  };
  const networks = convertNetworks(file, context, locate);
  const secrets = convertSecretsOrConfigs(
    file,
    'secrets',
    context,
    { ...environment, readFile: read },
    locate,
  );
  const configs = convertSecretsOrConfigs(
    file,
    'configs',
    context,
    { ...environment, readFile: read },
    locate,
  );
  const sizeError = checkReferencedSize([...referenced]);
  if (sizeError !== null) fail([configs.desired.length > 0 ? 'configs' : 'secrets'], sizeError);
  const checkSize = createSpecSizeCheck(fail);
  for (const { key, spec } of networks.desired) checkSize(spec, ['networks', key]);
  // A value that is too large for the engine was reported already, with its own limit.
  for (const [kind, { desired }] of [
    ['secrets', secrets],
    ['configs', configs],
  ] as const)
    for (const { key, spec, data } of desired)
      checkSize(spec, [kind, key], Math.min(data?.length ?? 0, maxDataBytes[kind]));
  const services = sortedEntries(file.services).map(([key, service]) => {
    const objectPath = ['services', key];
    try {
      const spec = toServiceSpec(context, key, service, file);
      checkSize(spec, objectPath);
      const places = { place: locate(objectPath), volumesPlace: locate([...objectPath, 'volumes']) };
      const relativeBinds = (service.volumes ?? []).flatMap((volume) => {
        const { source = '', target = '' } = volume;
        const written = relativeSources.get(volume);
        return written === undefined ? [] : [{ target, written, source }];
      });
      return {
        key,
        name: toScopedName(context, key),
        ...places,
        relativeBinds,
        image: service.image ?? '',
        spec,
      };
    } catch (error) {
      if (!(error instanceof LimitError)) throw error;
      return fail(objectPath, error.message);
    }
  });
  checkPorts(services, context);
  if (problems.length > 0) throw new StackFileError(problems);
  return {
    name,
    services,
    networks: networks.desired,
    secrets: secrets.desired,
    configs: configs.desired,
    external: [...networks.external, ...secrets.external, ...configs.external],
    envFiles,
    warnings: summarizeWarnings(warnings),
  };
};
