// Collects the inputs of a stack from files in memory, without git and without a thread.
import { hash } from 'node:crypto';
import { posix } from 'node:path';
import {
  collectInputs,
  type InputsQuery,
} from '../../../server/features/deploy/git/inputs/collect-inputs.ts';
import { collectSource } from '../../../server/features/deploy/git/inputs/collect-source.ts';
import type { CollectedInputs, ReadyInputs } from '../../../server/features/deploy/git/inputs/inputs.ts';
import {
  defaultSourceOptions,
  type SourceOptions,
} from '../../../server/features/deploy/git/inputs/source-options.ts';
import type { CommitReader } from '../../../server/features/deploy/git/repository/commit.ts';
import {
  createCommitReader,
  type TreeEntry,
} from '../../../server/features/deploy/git/repository/commit-reader.ts';
import { parseSource } from '../../../server/features/deploy/stacks/parse-source.ts';
import type { Stack } from '../../../stack-file/stack.ts';
import type { TestFile } from './repository.ts';

export type TestFiles = Record<string, TestFile>;
export type TestOptions = Partial<SourceOptions> & { repositoryVariables?: Record<string, string> };

export const createMemoryReader = (files: TestFiles): CommitReader => {
  const tree = new Map<string, TreeEntry>();
  const blobs = new Map<string, Buffer>();
  for (const [path, file] of Object.entries(files).sort()) {
    if (file === null) continue;
    const isPlain = typeof file === 'string' || Buffer.isBuffer(file);
    const content = Buffer.from(isPlain ? file : 'link' in file ? file.link : file.submodule);
    const id = hash('sha1', content);
    blobs.set(id, content);
    tree.set(path, {
      kind: isPlain ? 'file' : 'link' in file ? 'link' : 'submodule',
      id,
      bytes: content.length,
    });
    for (let folder = path; folder !== '';) {
      folder = posix.dirname(folder).replace(/^\.$/, '');
      tree.set(folder, {
        kind: 'folder',
        id: hash('sha1', `${tree.get(folder)?.id} ${path} ${id}`),
        bytes: 0,
      });
    }
  }
  const commit = { id: 'c'.repeat(40), subject: 'Test', author: 'Test Author', committedAt: new Date(0) };
  return createCommitReader(commit, tree, async (id) => blobs.get(id) ?? Buffer.alloc(0));
};

/** The stack is `shop`, and its file is apps/shop/stack.yml. */
export const toQuery = (
  files: TestFiles,
  { repositoryVariables = {}, ...options }: TestOptions = {},
): InputsQuery => ({
  reader: createMemoryReader(files),
  stack: 'shop',
  options: { ...defaultSourceOptions, paths: ['apps/shop/stack.yml'], ...options },
  repositoryVariables,
});

export const collect = (files: TestFiles, options?: TestOptions): Promise<CollectedInputs> =>
  collectInputs({ collectSource: async (request) => collectSource(request) }, toQuery(files, options));

/** Also returns the stack as `deployStack` parses the input, and the container of its first service. */
export const collectReady = async (
  files: TestFiles,
  options?: TestOptions,
): Promise<CollectedInputs & ReadyInputs & { parsed: Stack; container: any }> => {
  const inputs = await collect(files, options);
  if (inputs.status !== 'READY') throw new Error(`${inputs.status}: ${inputs.message}`);
  const { input } = inputs;
  const parsed = parseSource(input.stack, {
    ...input,
    files: JSON.stringify(input.files),
    attachments: JSON.stringify(input.attachments),
    variables: JSON.stringify(input.variables),
  });
  return { ...inputs, parsed, container: Object(parsed.services[0]?.spec.TaskTemplate).ContainerSpec };
};

/** The file apps/shop/stack.yml with the service `web`. */
export const toShopFile = (web: object = {}, top: object = {}): TestFiles => ({
  'apps/shop/stack.yml': JSON.stringify({ services: { web: { image: 'bb:1', ...web } }, ...top }, null, 1),
});
