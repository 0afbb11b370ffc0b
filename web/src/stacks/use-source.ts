// The state of the stack editor: the source as the user has changed it, and the version that it is based on.
import { useEffect, useMemo, useState } from 'react';
import { type Draft, openDraftStorage } from './draft.ts';
import type { OpenedStack } from './open-stack.ts';
import { findVariables, type StackSource } from './source.ts';

export const useStackSource = (cluster: string, opened: OpenedStack, from: string) => {
  const storage = useMemo(() => openDraftStorage(cluster, opened.source.name, from), [cluster, opened, from]);
  const [restored] = useState((): Draft | null => {
    const draft = storage.read();
    return opened.versions.some(({ operationId }) => operationId === draft?.operationId) ? null : draft;
  });
  const [baseVersion, setBaseVersion] = useState(restored?.baseVersion ?? opened.versions[0]?.number ?? 0);
  const [edited, setEdited] = useState<StackSource>(() =>
    restored ? { ...opened.source, name: restored.name, files: restored.files } : opened.source,
  );
  const { name, files } = edited;
  useEffect(() => {
    if (files === opened.source.files && name === opened.source.name) storage.clear();
    else storage.save({ name, files, baseVersion });
  }, [storage, opened, name, files, baseVersion]);
  const variableDefaults = useMemo(
    () => new Map([...opened.implicitVariables.map((key) => [key, null] as const), ...findVariables(files)]),
    [opened, files],
  );
  // The value of a variable that the files no longer use is remembered, but not sent.
  const source = useMemo(
    (): StackSource => ({
      ...edited,
      variables: Object.fromEntries(
        Object.entries(edited.variables).filter(([key]) => variableDefaults.has(key)),
      ),
    }),
    [edited, variableDefaults],
  );
  return {
    source,
    variableDefaults,
    baseVersion,
    setBaseVersion,
    isRestored: restored !== null,
    update: (change: (previous: StackSource) => Partial<StackSource>): void =>
      setEdited((previous) => ({ ...previous, ...change(previous) })),
    discardDraft: storage.clear,
    /** The draft of an existing stack stays until a version has it, in case the deployment is refused. */
    markDeployed: (operationId: string): void =>
      opened.source.name ? storage.save({ name, files, baseVersion, operationId }) : storage.clear(),
  };
};
