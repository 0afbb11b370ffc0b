// The presets of `skep host add --allow`. A host stores their values, never their names, so an update of
// Skep cannot widen what it allows.

export const allowPresetNames = ['full', 'restricted', 'read-only'] as const;
export type AllowPreset = (typeof allowPresetNames)[number];

/** The value of SKEP_AGENT_ALLOW for each preset. */
export const allowPresets: Record<AllowPreset, readonly string[]> = {
  // `services:engine` includes `volumes`.
  full: ['default', 'services:engine', 'exec', 'update'],
  restricted: ['default', 'services'],
  // Join tokens and the unlock key are left out, because they are enough to take over a swarm.
  'read-only': [
    'reads',
    'logs',
    'ReadServices',
    'ReadServiceTasks',
    'ReadNetworks',
    'ReadSecrets',
    'ReadConfigs',
    'ReadVolumes',
    'ReadLocalResources',
    'ReadDisk',
    'ReadLogSizes',
  ],
};

export const isAllowPreset = (name: string): name is AllowPreset => Object.hasOwn(allowPresets, name);

export const fullAccessNotice = 'Full access gives the server root on these hosts.';

/** What a host refuses with the preset `restricted`, which is the default for new hosts. */
export const restrictedRefusals =
  'moves of volumes, shells, agent updates, and services with bind mounts, added capabilities, the host network or the Docker socket';
