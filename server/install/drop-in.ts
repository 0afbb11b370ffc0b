// The drop-in of the unit. It has all that depends on the installation, so that the unit stays as it is shipped.
import type { Environment } from './environment.ts';
import { scheduledBackupFolder } from './paths.ts';

export type CertificateFiles = { cert: string; key: string };

/** The server may not read the originals. Only its user can enter this folder. */
export const certificateCopies: CertificateFiles = {
  cert: '/run/skep/tls-cert.pem',
  key: '/run/skep/tls-key.pem',
};

const firstUnprivilegedPort = 1_024;

/**
 * The `+` runs the command as root. It never follows a link that the server has put into its folder. `LoadCredential`
 * would not notice a renewal at a reload, and fails where systemd runs in a container.
 */
const copyCommand = `+/bin/sh -c 'umask 022; cp --remove-destination --no-preserve=mode --no-target-directory "$$0" "$$1"'`;

const listCertificateLines = (files: CertificateFiles): string[] => {
  const copies = (['cert', 'key'] as const).map((name) =>
    [copyCommand, `"${files[name].replaceAll('%', '%%')}"`, certificateCopies[name]].join(' '),
  );
  return [
    '# The server gets copies of the certificate and its key at each start and reload.',
    'RuntimeDirectory=skep',
    'RuntimeDirectoryMode=0700',
    ...copies.map((copy) => `ExecStartPre=${copy}`),
    'ExecReload=',
    ...copies.map((copy) => `ExecReload=${copy}`),
    `ExecReload=/bin/sh -c 'kill -HUP "$$MAINPID"'`,
  ];
};

export const formatDropIn = (environment: Environment, certificate: CertificateFiles | null): string => {
  const lines = [
    '[Service]',
    '# The owner gets an invitation instead of an admin key, which would stay in the journal.',
    'Environment=SKEP_FIRST_KEY=no',
  ];
  if (environment.SKEP_BACKUP_DIR === scheduledBackupFolder)
    lines.push('StateDirectory=skep-backups', `Environment=SKEP_BACKUP_DIR=${scheduledBackupFolder}`);
  if (Number(environment.SKEP_PORT) < firstUnprivilegedPort)
    lines.push(
      '# The port needs this capability, which has no effect in a user namespace.',
      'CapabilityBoundingSet=CAP_NET_BIND_SERVICE',
      'AmbientCapabilities=CAP_NET_BIND_SERVICE',
      'PrivateUsers=no',
    );
  if (certificate) lines.push(...listCertificateLines(certificate));
  return `${lines.join('\n')}\n`;
};

/** Returns the files that an installed drop-in copies, or null if it copies none. */
export const parseCertificateFiles = (dropIn: string | null): CertificateFiles | null => {
  const [cert, key] = [certificateCopies.cert, certificateCopies.key].map((copy) =>
    new RegExp(`^ExecStartPre=.* "([^"]+)" ${RegExp.escape(copy)}$`, 'm')
      .exec(dropIn ?? '')?.[1]
      ?.replaceAll('%%', '%'),
  );
  return cert && key ? { cert, key } : null;
};
