// Reports a Node.js that no longer gets security fixes.

/** The ends of the long-term releases, from schedule.json of nodejs/Release. */
const endsOfLife: Readonly<Record<string, string>> = {
  20: '2026-04-30',
  22: '2027-04-30',
  24: '2028-04-30',
  26: '2029-04-30',
};

/** These short-term releases ended before Node 27 changed the schedule. */
const endedShortTermMajors = ['23', '25'];

/** @param version such as `24.1.0`. */
export const isNodeEndOfLife = (version: string, now: Date): boolean => {
  const [major = ''] = version.split('.');
  const end = endsOfLife[major];
  return end === undefined ? endedShortTermMajors.includes(major) : now > new Date(end);
};

export const findNodeWarnings = (version: string, now: Date): string[] =>
  isNodeEndOfLife(version, now)
    ? [
        `Node.js ${version.split('.')[0]} no longer gets security fixes. Skep works with it, but hosts without Node.js download it from this server. Install a current long-term release`,
      ]
    : [];
