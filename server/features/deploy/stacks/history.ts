// Reads the stored versions of a stack, and compares them with each other and with the running services.

import type { Json } from '../../../../shared/json.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { FileCache } from '../../../swarm/versions/files.ts';
import type { VersionStore } from '../../../swarm/versions/store.ts';
import {
  emptyContent,
  isGoodVersion,
  type Version,
  type VersionContent,
  type VersionService,
  type VersionSubject,
} from '../../../swarm/versions/version.ts';
import { indexByName } from './by-name.ts';
import { isSameServiceSpec } from './plan/compare.ts';
import { isSameRelease, isScheduledSpec } from './releases/release.ts';
import { createNetworkNameResolver, type StackState } from './stack-state.ts';

export type StackHistory = {
  subject: VersionSubject;
  /** Newest first. */
  versions: readonly Version[];
  /** Returns null if there is no version, or if it cannot be decrypted. */
  read(version: Version | null | undefined): Promise<VersionContent | null>;
};

export const readStackHistory = async (
  store: Pick<VersionStore, 'list' | 'readContent'>,
  clusterId: string,
  name: string,
): Promise<StackHistory> => {
  const subject = { clusterId, kind: 'STACK' as const, name };
  const cache = new Map<number, Promise<VersionContent | null>>();
  const fileCache: FileCache = new Map();
  return {
    subject,
    versions: await store.list(subject),
    read: async (version) => {
      if (!version) return null;
      const content = cache.get(version.number) ?? store.readContent(version, fileCache).catch(ignoreFailure);
      cache.set(version.number, content);
      return content;
    },
  };
};

/** Returns the history as it was when `newest` was its newest version. */
export const truncateHistory = (
  history: StackHistory,
  newest: Pick<Version, 'number'> | null,
): StackHistory => ({
  ...history,
  versions: history.versions.filter(({ number }) => number <= (newest?.number ?? 0)),
});

/** Returns the newest deployment, rollback or removal. */
export const findLastWritten = ({ versions }: Pick<StackHistory, 'versions'>): Version | null =>
  versions.find(({ cause }) => cause !== 'OBSERVED') ?? null;

/** A stack that was removed and deployed again starts anew, so the search ends at a removal. */
export const findLastGood = ({ versions }: StackHistory, before = Infinity): Version | null => {
  const found = versions.find(
    (version) => version.number < before && (isGoodVersion(version) || version.cause === 'REMOVE'),
  );
  return found && isGoodVersion(found) ? found : null;
};

export const hasSameServices = async (a: VersionContent, b: VersionContent): Promise<boolean> => {
  if (a.services.length !== b.services.length) return false;
  const others = indexByName(b.services);
  const results = await mapInSlices(a.services, ({ name, spec }) =>
    isSameServiceSpec(spec, others.get(name)?.spec),
  );
  return results.every(Boolean);
};

/** Returns the newest deployment, rollback or removal whose services differ from the version before it. */
export const findLatestChange = async ({ versions, read }: StackHistory): Promise<Version | null> => {
  for (const [index, version] of versions.entries()) {
    if (version.cause === 'OBSERVED') continue;
    if (version.cause !== 'DEPLOY') return version;
    const [content, earlier] = await Promise.all([read(version), read(versions[index + 1])]);
    if (!content || !earlier || !(await hasSameServices(content, earlier))) return version;
  }
  return null;
};

export type Drift = {
  /** The services that others changed, added or removed, with their spec in the newest version, if any. */
  services: ReadonlyMap<string, Json | undefined>;
  /** The names of all services that differ from the newest version, unless a scheduler only started them. */
  differing: readonly string[];
  /** The running services are exactly those of the newest version. */
  isNewest: boolean;
  /** The content of the newest version, or null if there is none. */
  newest: VersionContent | null;
};

/** A version that did not succeed may have been written in part, so services can still have an earlier spec. */
const readEarlierStates = async ({ versions, read }: StackHistory): Promise<VersionContent[]> => {
  const isComplete = ({ cause, outcome }: Version): boolean =>
    cause === 'OBSERVED' || outcome === 'SUCCEEDED';
  const end = versions.findIndex(isComplete);
  const earlier = await Promise.all(versions.slice(1, end === -1 ? undefined : end + 1).map(read));
  return [...earlier.flatMap((content) => content ?? []), ...(end === -1 ? [emptyContent] : [])];
};

/** Finds the services whose spec no deployment or rollback of the stack explains. */
export const findDrift = async (history: StackHistory, current: StackState): Promise<Drift> => {
  const [version] = history.versions;
  const newest = await history.read(version);
  const [stored, live] = [indexByName(newest?.services ?? []), indexByName(current.services)];
  const networkName = createNetworkNameResolver(current);
  const matches = (name: string, spec: Json | undefined): boolean =>
    isSameServiceSpec(live.get(name)?.spec, spec, networkName);
  const differing = (
    await mapInSlices([...new Set([...live.keys(), ...stored.keys()])], (name) =>
      matches(name, stored.get(name)?.spec) ? [] : [name],
    )
  ).flat();
  const earlier =
    newest && differing.length > 0
      ? (await readEarlierStates(history)).map(({ services }) => indexByName(services))
      : [];
  // A detached deployment wrote all services, so only a rollback by Docker leads to an earlier spec.
  const mayBeEarlier = (name: string): boolean =>
    version?.outcome !== 'UNVERIFIED' || (live.get(name)?.updateState ?? '').startsWith('rollback');
  const drifted = differing.filter(
    (name) => !mayBeEarlier(name) || !earlier.some((services) => matches(name, services.get(name)?.spec)),
  );
  const isTick = (name: string): boolean =>
    isScheduledSpec(stored.get(name)?.spec) &&
    isSameRelease(live.get(name)?.spec, stored.get(name)?.spec, networkName);
  return {
    services: new Map(drifted.map((name) => [name, stored.get(name)?.spec])),
    differing: differing.filter((name) => !isTick(name)),
    isNewest: newest !== null && differing.length === 0,
    newest,
  };
};

export type LastGoodServices = {
  services: ReadonlyMap<string, VersionService>;
  /** When the next version began, if there is one. */
  replacedAt: Date | null;
};

/** @param fallback is used if no good version can be read. */
export const readLastGoodServices = async (
  history: StackHistory,
  fallback: VersionContent = emptyContent,
): Promise<LastGoodServices> => {
  const version = findLastGood(history);
  const next = version && history.versions.findLast(({ number }) => number > version.number);
  const { services } = (await history.read(version)) ?? fallback;
  return { services: indexByName(services), replacedAt: next?.createdAt ?? null };
};
