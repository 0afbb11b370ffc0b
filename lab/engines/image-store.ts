// Which image store the lab's real engines use: Docker's classic one, or containerd's (the default of a new Engine 29).
import type { StorageDriver } from './machine-limits.ts';

export type ImageStore = 'classic' | 'containerd';

/** Older engines of the lab have no `--feature` flag. */
const minContainerdMajor = 28;
const snapshotters = { overlay2: 'overlayfs', vfs: 'native' } as const;

/**
 * The store that SKEP_IMAGE_STORE selects; `classic` by default.
 * @throws Error for an unknown value.
 */
export function selectedImageStore(): ImageStore {
  const store = process.env.SKEP_IMAGE_STORE || 'classic';
  if (store === 'classic' || store === 'containerd') return store;
  throw new Error(`SKEP_IMAGE_STORE must be classic or containerd, not ${store}`);
}

/**
 * The dockerd flags for the selected store.
 * @throws Error when the engine is too old for it, because a test would otherwise pass on the wrong store.
 */
export function imageStoreFlags(version: string, driver: StorageDriver): string[] {
  if (selectedImageStore() === 'classic') return [`--storage-driver=${driver}`];
  if (Number.parseInt(version, 10) < minContainerdMajor)
    throw new Error(
      `SKEP_IMAGE_STORE=containerd needs Docker Engine ${minContainerdMajor} or newer, not ${version}. Set SKEP_ENGINES=newest.`,
    );
  return ['--feature=containerd-snapshotter=true', `--storage-driver=${snapshotters[driver]}`];
}
