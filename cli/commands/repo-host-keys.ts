// Chooses the SSH host keys to pin: from a file, by their fingerprints, or after the user has confirmed them.
import { CliError, usageError } from '../cli-error.ts';
import { confirm } from '../confirm.ts';
import { ScanHostKeysDocument } from '../generated/documents.ts';
import { formatHostKey } from '../output/format-repository.ts';
import type { ActionOptions } from '../run-action.ts';
import type { Session } from '../session.ts';
import { readDocument } from '../values.ts';

export type HostKeyOptions = { hostKey?: string[]; hostKeysFile?: string };

const normalizeFingerprint = (text: string): string => text.trim().replace(/^sha256:|=+$/gi, '');

/** @throws CliError if a fingerprint does not match, or the user declines. */
export const chooseHostKeys = async (
  session: Session,
  target: { cluster: string; url: string },
  { hostKey: fingerprints, hostKeysFile, yes, dryRun }: HostKeyOptions & ActionOptions,
): Promise<string[]> => {
  if (hostKeysFile !== undefined)
    return readDocument(hostKeysFile)
      .split('\n')
      .filter((line) => !/^\s*(#|$)/.test(line));
  const { scanHostKeys: scanned } = await session.request(ScanHostKeysDocument, target);
  if (scanned.length === 0) throw usageError('Only an SSH URL has host keys.');
  // A matching fingerprint does not vouch for the keys of other types, so those are not pinned.
  if (fingerprints)
    return fingerprints.map((expected) => {
      const match = scanned.find(
        ({ fingerprint }) => normalizeFingerprint(fingerprint) === normalizeFingerprint(expected),
      );
      if (match) return match.key;
      throw new CliError(
        'failed',
        'HOST_KEY_MISMATCH',
        `The git server has no host key ${expected}. It presents ${scanned.map(formatHostKey).join(', ')}.`,
        'Check the fingerprint with its operator',
      );
    });
  session.err('The git server presents these host keys:');
  for (const key of scanned) session.err(`  ${formatHostKey(key)}`);
  const hint = 'Verify a fingerprint and pass it with --host-key, or accept all with --yes';
  if (
    !yes &&
    !dryRun &&
    !(await confirm('Do they match those that its operator publishes?', hint, session.signal))
  )
    throw new CliError('failed', 'NOT_CONFIRMED', 'The host keys were not confirmed. Nothing was changed.');
  return scanned.map(({ key }) => key);
};
