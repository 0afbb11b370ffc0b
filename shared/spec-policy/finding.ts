// The result of classifying a spec.

/**
 * `privileged` needs the permission service:privileged and an agent that allows services:privileged. `engine`
 * needs service:engine and services:engine. `invalid` is always refused.
 */
export type AccessLevel = 'privileged' | 'engine' | 'invalid';

/** Viewers read `description`, so it never contains the value of a driver option. */
export type Finding = { readonly level: AccessLevel; readonly description: string };
