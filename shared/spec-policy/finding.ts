// The result of classifying a spec.

/**
 * `privileged` needs the permission service:privileged and an agent that allows services:privileged. `engine`
 * needs service:engine and services:engine. `invalid` is always refused.
 */
export type AccessLevel = 'privileged' | 'engine' | 'invalid';

export type Finding = {
  readonly level: AccessLevel;
  /** Viewers read this, so it never contains the value of a driver option. */
  readonly description: string;
  /** Only agents without the capability `hostAccessExemptions` require host access for this. */
  readonly isExempt?: boolean;
};
