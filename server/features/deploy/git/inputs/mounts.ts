// Decides what becomes of relative bind mounts. No node has the repository, so each needs a config or a host folder.
import { posix } from 'node:path';
import type { MountedFile } from '../../../../../stack-file/mounts-as-configs.ts';
import type { RelativeBind, Stack } from '../../../../../stack-file/stack.ts';
import type { Diagnostic } from '../../../../../stack-file/value.ts';
import type { CommitFiles } from './commit-files.ts';
import { hashJson } from './hash.ts';
import type { HostMount } from './inputs.ts';
import type { SourceOptions } from './source-options.ts';

/** Each file becomes a config, which every deployment compares. */
const maxFilesPerMount = 200;
/** These files only keep an empty folder in git. */
export const placeholderPattern = /(^|\/)\.(gitkeep|keep|gitignore)$/;
/** Docker's 64 characters, less the separators, the hash and a suffix such as -v1000. */
const maxReadableLength = 48;

const toConfigKey = (stack: string, location: string): string => {
  const readable = posix
    .basename(location)
    .replace(/[^\w.-]+/g, '-')
    .replace(/^[\W_]+/, '')
    .slice(0, Math.max(0, maxReadableLength - stack.length));
  return [readable, hashJson(location).slice(0, 8)].filter((part) => part !== '').join('-');
};

/** Git's mode is often lost on the way through Windows, and the content is a sure sign. */
const isExecutable = (bytes: Uint8Array): boolean =>
  ['#!', '\x7fELF'].some(
    (magic) => Buffer.from(bytes.subarray(0, magic.length)).toString('latin1') === magic,
  );

export type MountPlan = { mounted: MountedFile[]; refused: Diagnostic[]; hostMounts: HostMount[] };

export const planMounts = (stack: Stack, options: SourceOptions, files: CommitFiles): MountPlan => {
  const plan: MountPlan = { mounted: [], refused: [], hostMounts: [] };
  for (const { key, volumesPlace, relativeBinds = [] } of stack.services) {
    const refuse = (message: string): void =>
      void plan.refused.push({ ...volumesPlace, path: `services.${key}.volumes`, message });

    /** Returns false if the commit has nothing to mount. */
    const mountAsConfigs = ({ target }: RelativeBind, written: string): boolean => {
      const location = files.locateFile(written);
      const isLocal = files.findLocalFile(location) !== undefined;
      const entry = isLocal ? null : files.getEntry(location);
      if (entry?.kind === 'missing') return false;
      const names =
        entry?.kind === 'folder'
          ? entry.files
              .filter((path) => !placeholderPattern.test(path))
              .map((path) => posix.relative(`/${location}`, `/${path}`))
          : [''];
      if (names.length > maxFilesPerMount)
        refuse(`${written} has ${names.length} files; at most ${maxFilesPerMount} can become configs`);
      else
        for (const name of names) {
          const file = posix.join(written, name).replace(/\/$/, '');
          const fileLocation = files.locateFile(file);
          plan.mounted.push({
            service: key,
            mount: target,
            config: toConfigKey(stack.name, fileLocation),
            file,
            target: posix.join(target, name),
            executable: isExecutable(files.readFile(fileLocation)),
          });
        }
      return names.length > 0;
    };

    for (const bind of relativeBinds) {
      const written = bind.written.replace(/^\$PWD/, '.');
      // The home folder comes from a variable, which makes it a path on the nodes.
      if (written.startsWith('~') && !bind.source.startsWith(`${files.folder}/`)) continue;
      if (options.mountsAsConfigs && mountAsConfigs(bind, written)) continue;
      if (options.hostFolder !== null) {
        const message = `${bind.written} is committed, but tasks mount the copy on their node, which no commit changes; to deliver it from git, follow the stack with --mounts-as-configs`;
        const warning = { ...volumesPlace, path: `services.${key}.volumes`, message };
        plan.hostMounts.push({ path: files.locateFile(written), warning });
        continue;
      }
      refuse(
        options.mountsAsConfigs
          ? `the commit has no files in ${bind.written}, so the mount cannot become configs`
          : `${bind.written} is a relative bind mount, and the nodes do not have the repository`,
      );
    }
  }
  return plan;
};
