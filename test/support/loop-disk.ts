// The ext4 disk of a booted machine: an image file that can be filled, or cut off as by a power failure.
import { execFileSync } from 'node:child_process';
import { closeSync, constants, fstatSync, openSync, statfsSync, statSync } from 'node:fs';

/** EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH, on descriptor 3. Node cannot call an ioctl. */
const shutdownScript = "import fcntl, struct; fcntl.ioctl(3, 0x8004587D, struct.pack('I', 2))";

export const createDiskImage = (image: string, bytes: number): void => {
  execFileSync('truncate', ['--size', String(bytes), image]);
  // Without the type, a small disk would get other block sizes than that of a real host.
  execFileSync('mkfs.ext4', ['-q', '-T', 'default', image]);
};

/** Returns the paths of the loop devices that the image backs. */
export const listLoopDevices = (image: string): string[] =>
  execFileSync('losetup', ['--associated', image, '--noheadings', '--output', 'NAME'], { encoding: 'utf8' })
    .split('\n')
    .filter((name) => name !== '');

/**
 * Opens a folder, and proves that it is on the image. `action` must use only this descriptor, because a path could
 * lead to a disk of the local machine by then.
 */
const withFolderOnImage = (image: string, folder: string, action: (descriptor: number) => void): void => {
  const descriptor = openSync(folder, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    const { dev } = fstatSync(descriptor);
    if (!listLoopDevices(image).some((device) => statSync(device).rdev === dev))
      throw new Error(`${folder} is not on the disk ${image}`);
    action(descriptor);
  } finally {
    closeSync(descriptor);
  }
};

/** Shuts the file system down, which loses all that was not synced. */
export const cutDiskPower = (image: string, folder: string): void =>
  withFolderOnImage(image, folder, (descriptor) => {
    execFileSync('python3', ['-c', shutdownScript], { stdio: ['ignore', 'pipe', 'pipe', descriptor] });
  });

/**
 * Creates the file `filler` in the folder. Like a log of Docker, it takes all available space and half of the blocks
 * that are reserved for root, so that deleting a small file frees nothing for other users.
 */
export const fillDisk = (image: string, folder: string): void =>
  withFolderOnImage(image, folder, (descriptor) => {
    const { bavail, bfree, bsize } = statfsSync(`/proc/self/fd/${descriptor}`);
    const bytes = Math.floor((bavail + bfree) / 2) * bsize;
    execFileSync('fallocate', ['--length', String(bytes), '/proc/self/fd/3/filler'], {
      stdio: ['ignore', 'pipe', 'pipe', descriptor],
    });
  });
