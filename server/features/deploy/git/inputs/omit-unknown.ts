// Removes from stack files what depends on variables without a value, so that the rest can be checked.
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import { type Diagnostic, formatPath, type Path, type YamlValue } from '../../../../../stack-file/value.ts';
import { replaceVariables, type VariableUse } from '../../../../../stack-file/variables.ts';

type YamlMap = Map<string, YamlValue>;

const declarationSections = ['networks', 'volumes', 'secrets', 'configs'] as const;
const placeholderImage = 'unknown';

const asMap = (value: YamlValue | undefined): YamlMap => (value instanceof Map ? value : new Map());
const ignore = (): void => {};
const isWithin = (path: string, parent: string): boolean =>
  parent === '' || `${path}.`.startsWith(`${parent}.`);

export const createOmitter = (isUnknown: (name: string, use: VariableUse) => boolean) => {
  const omittedPaths = new Set<string>();
  /** Such as `volumes.data`. These are declared as external, and then removed from the parsed stack. */
  const unknownObjects = new Set<string>();

  const isUnknownText = (text: string, path: Path): boolean => {
    const [section, , field] = path;
    const use = { path, text, hasDefault: false };
    if (field === 'volumes' && text.startsWith('~') && isUnknown('HOME', use)) return true;
    // The `environment` of a secret or config is the name of a variable.
    if (section !== 'services' && field === 'environment') return text.includes('$') || isUnknown(text, use);
    let hasUnknown = false;
    const lookup = (name: string, reference: VariableUse = use): string => {
      hasUnknown ||= isUnknown(name, reference);
      return '';
    };
    replaceVariables(text, path, lookup, ignore, ignore);
    return hasUnknown;
  };

  const dependsOnUnknown = (value: YamlValue | undefined, path: Path): boolean => {
    if (typeof value === 'string') return isUnknownText(value, path);
    if (!Array.isArray(value) && !(value instanceof Map)) return false;
    return [...value.entries()].some(([key, item]) => dependsOnUnknown(item, [...path, key]));
  };

  /** @param overridden the same service in earlier files, whose list items the omitted ones may replace. */
  const omitInService = (service: YamlMap, servicePath: Path, overridden: readonly YamlMap[]): void => {
    for (const [field, value] of service) {
      const path = [...servicePath, field];
      if (!dependsOnUnknown(value, path)) continue;
      omittedPaths.add(formatPath(path));
      if (field === 'image') service.set(field, placeholderImage);
      // One unknown constraint must not hide the others.
      else if ((field === 'deploy' || field === 'placement') && value instanceof Map)
        omitInService(
          value,
          path,
          overridden.map((earlier) => asMap(earlier.get(field))),
        );
      else if (Array.isArray(value)) {
        service.set(
          field,
          value.filter((item, index) => !dependsOnUnknown(item, [...path, index])),
        );
        for (const earlier of overridden) earlier.delete(field);
      } else if (value instanceof Map) {
        for (const [key, item] of value) {
          if (!dependsOnUnknown(item, [...path, key])) continue;
          if (field === 'networks') value.set(key, null);
          else value.delete(key);
        }
      } else service.delete(field);
    }
  };

  const omitServices = (sections: readonly YamlMap[]): void => {
    for (const [index, services] of sections.entries())
      for (const [key, service] of services) {
        const path = ['services', key];
        const mode = asMap(asMap(service).get('deploy')).get('mode');
        // The mode decides which other settings are valid.
        if (dependsOnUnknown(service instanceof Map ? mode : service, [...path, 'deploy', 'mode'])) {
          omittedPaths.add(formatPath(path));
          for (const other of sections) other.delete(key);
        } else {
          const overridden = sections.slice(0, index).map((other) => asMap(other.get(key)));
          omitInService(asMap(service), path, overridden);
        }
      }
  };

  const omitDeclarations = (section: string, sections: readonly YamlMap[]): void => {
    for (const declarations of sections)
      for (const [key, declaration] of declarations)
        for (const [field, value] of asMap(declaration)) {
          if (!dependsOnUnknown(value, [section, key, field])) continue;
          omittedPaths.add(formatPath([section, key]));
          const isDetail =
            section === 'networks' ? field !== 'name' && field !== 'external' : field === 'labels';
          if (isDetail) asMap(declaration).delete(field);
          else unknownObjects.add(formatPath([section, key]));
        }
    for (const declarations of sections)
      for (const key of declarations.keys())
        if (unknownObjects.has(formatPath([section, key])))
          declarations.set(key, new Map([['external', true]]));
  };

  /** An external object has its key as its name. */
  const isKnownObject = (section: string, key: string | null | undefined): boolean =>
    !unknownObjects.has(formatPath([section, key ?? '']));

  const omitReferences = ({ TaskTemplate: task, ...spec }: ServiceSpec): ServiceSpec => {
    const { Mounts, Secrets, Configs, ...container } = task?.ContainerSpec ?? {};
    const ContainerSpec = {
      ...container,
      Mounts: (Mounts ?? []).filter(({ Source }) => isKnownObject('volumes', Source)),
      Secrets: (Secrets ?? []).filter(({ SecretName }) => isKnownObject('secrets', SecretName)),
      Configs: (Configs ?? []).filter(({ ConfigName }) => isKnownObject('configs', ConfigName)),
    };
    const Networks = (task?.Networks ?? []).filter(({ Target }) => isKnownObject('networks', Target));
    return { ...spec, TaskTemplate: { ...task, Networks, ContainerSpec } };
  };

  return {
    /** Edits the values of the files before they are interpolated. */
    editFiles: (files: readonly YamlMap[]): void => {
      const getSections = (name: string): YamlMap[] => files.map((file) => asMap(file.get(name)));
      omitServices(getSections('services'));
      for (const section of declarationSections) omitDeclarations(section, getSections(section));
      for (const file of files) for (const key of file.keys()) if (key.startsWith('x-')) file.delete(key);
    },
    /** Whether an omission may have caused this error. */
    isAffected: ({ path }: Diagnostic): boolean =>
      [...omittedPaths].some((omitted) => isWithin(path, omitted) || isWithin(omitted, path)),
    omitUnknownObjects: (stack: Stack): Stack => ({
      ...stack,
      services: stack.services.map((service) => ({ ...service, spec: omitReferences(service.spec) })),
      external: stack.external.filter(({ kind, key }) => isKnownObject(`${kind.toLowerCase()}s`, key)),
    }),
  };
};
