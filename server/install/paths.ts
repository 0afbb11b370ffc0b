// The locations of a server that runs under systemd.

export const unitName = 'skep-server';
export const unitPath = '/etc/systemd/system/skep-server.service';
export const dropInPath = `${unitPath}.d/install.conf`;
export const settingsPath = '/etc/skep/server.env';

/** For a dynamic user, this is a link to `privateDataFolder`, which systemd creates at the first start. */
export const systemdDataFolder = '/var/lib/skep';
export const privateDataFolder = '/var/lib/private/skep';
export const scheduledBackupFolder = '/var/lib/skep-backups';
/** Only root writes here, so these backups never collide with a scheduled one. */
export const upgradeBackupFolder = '/var/backups/skep';
