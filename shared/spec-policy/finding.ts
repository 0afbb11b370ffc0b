// The result of classifying a spec.

/**
 * `privileged` needs the permission service:privileged and an agent that allows services:privileged. `engine`
 * needs service:engine and services:engine. `invalid` is always refused.
 */
export type AccessLevel = 'privileged' | 'engine' | 'invalid';

/** A part of a host that can be approved for a stack. Only a path can be read-only. */
type HostResource = {
  readonly kind: 'HOST_PATH' | 'CAPABILITY' | 'HOST_NETWORK';
  readonly name: string;
  readonly readOnly: boolean;
};

export type AccessFinding = {
  readonly level: AccessLevel;
  /** Viewers read this, so it never contains the value of a driver option. */
  readonly description: string;
  /** Only agents without the capability `hostAccessExemptions` require host access for this. */
  readonly isExempt?: boolean;
  /** Everything that the setting reaches. Absent if that is not known exactly, so that it cannot be approved. */
  readonly resources?: readonly HostResource[];
  /** What to write instead of a setting without `resources`, so that it can be approved. It names no value. */
  readonly remedy?: string;
  /** Set by the server if approvals cover all resources. The caller then needs no permission; the host still decides. */
  readonly isApproved?: boolean;
};
