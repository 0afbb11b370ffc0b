// Selects the image store of the lab's real engines: Docker's classic store, or containerd's (the default for
// a new installation of Engine 29).
import type { StorageDriver } from './machine-limits.ts';

type ImageStore = 'classic' | 'containerd';

/** Older engines of the lab have no `--feature` flag. */
const minContainerdMajor = 28;
const snapshotters = { overlay2: 'overlayfs', vfs: 'native' } as const;

/**
 * Returns the store that SKEP_IMAGE_STORE selects, or `classic` by default.
 * @throws Error for an unknown value.
 */
function getSelectedImageStore(): ImageStore {
  const store = process.env.SKEP_IMAGE_STORE || 'classic';
  if (store === 'classic' || store === 'containerd') return store;
  throw new Error(`SKEP_IMAGE_STORE must be classic or containerd, not ${store}`);
}

/**
 * Returns the dockerd flags for the selected store.
 * @throws Error if the engine is too old for it, because a test would otherwise pass on the wrong store.
 */
export function getImageStoreFlags(version: string, driver: StorageDriver): string[] {
  if (getSelectedImageStore() === 'classic') return [`--storage-driver=${driver}`];
  if (Number.parseInt(version, 10) < minContainerdMajor)
    throw new Error(
      `SKEP_IMAGE_STORE=containerd needs Docker Engine ${minContainerdMajor} or newer, not ${version}. Set SKEP_ENGINES=newest.`,
    );
  return ['--feature=containerd-snapshotter=true', `--storage-driver=${snapshotters[driver]}`];
}
