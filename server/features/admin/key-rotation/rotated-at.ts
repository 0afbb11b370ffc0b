// Reads when the server's key was last rotated. It is a setting, because the audit record may be sealed.
import type { Database } from '../../../platform/database/database.ts';
import { readSetting } from '../../../platform/database/metadata.ts';

export const keyRotatedAtSetting = 'keyRotatedAt';

export const readKeyRotatedAt = async (db: Database): Promise<Date | null> => {
  const stored = await readSetting(db, keyRotatedAtSetting);
  return stored === null ? null : new Date(stored);
};
