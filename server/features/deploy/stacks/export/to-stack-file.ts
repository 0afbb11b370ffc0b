// Converts the specs of a stack to a stack file. The specs may come from the engine or from a stored version.
import { isScalar } from 'yaml';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { stripTemporaryChanges } from '../../../../../shared/temporary-changes.ts';
import { compareUtf8 } from '../../../../../stack-file/value.ts';
import { createYamlDocument, formatYamlDocument } from '../../../../../stack-file/write-yaml.ts';
import { createDeclarations, type ExportedObjects } from './declarations.ts';
import { toFileService } from './service.ts';

export type StackSpecs = ExportedObjects & {
  services: readonly { name: string; spec: ServiceSpec }[];
  /** Whether a comment after each image names the digest that runs. Default true. */
  withDigestComments?: boolean;
};

export type ExportedStackFile = {
  content: string;
  /** The files of the configs, in base64, with paths relative to the stack file. */
  attachments: { path: string; content: string }[];
  /** The services that a file for this stack cannot have, because their names lack its prefix. */
  omittedServices: string[];
};

export const toStackFile = (stack: StackSpecs): ExportedStackFile => {
  const prefix = `${stack.name}_`;
  const declarations = createDeclarations(stack);
  const sorted = stack.services.toSorted((a, b) => compareUtf8(a.name, b.name));
  const services = sorted
    .filter(({ name }) => name.startsWith(prefix))
    .map(({ name, spec }) => ({ key: name.slice(prefix.length), spec: stripTemporaryChanges(spec) }));
  const entries = services.map(({ key, spec }) => [key, toFileService(key, spec, declarations)]);
  const document = createYamlDocument(
    { services: Object.fromEntries(entries), ...declarations.toSections() },
    true,
  );
  for (const { key, spec } of stack.withDigestComments === false ? [] : services) {
    const node = document.getIn(['services', key, 'image'], true);
    const digest = /@(\w+:\w+)$/.exec(String(spec.TaskTemplate?.ContainerSpec?.Image))?.[1];
    if (digest && isScalar(node) && !String(node.value).includes('@'))
      node.comment = ` exported at ${digest}`;
  }
  return {
    content: formatYamlDocument(document),
    attachments: declarations.listAttachments(),
    omittedServices: sorted.map(({ name }) => name).filter((name) => !name.startsWith(prefix)),
  };
};
