// Selects the current cluster: the one in the URL, else the last selected one, else the one with the worst
// problems. A cluster that was rebuilt leads to its successor.
import { useEffect } from 'react';
import { useLocation, useSearchParams } from 'wouter';
import { nameClusterInText } from '../../../shared/name-cluster.ts';
import { type ClusterSummary, useSituation } from './situation.tsx';

const storageKey = 'skep-cluster';

/** Extracts the cluster from paths such as `/services/CLUSTER/web`. */
const clusterPathPattern = /^\/(?:(?:services|networks|stacks)\/([^/]+)\/.|deploy\/([^/]+))/;
const findPathCluster = (path: string): string | undefined =>
  clusterPathPattern.exec(path)?.slice(1).find(Boolean);

const findByRef = (clusters: readonly ClusterSummary[], ref: string | null): ClusterSummary | undefined =>
  clusters.find(({ id, name }) => id === ref || name === ref);

/** Returns the current URL in the successor of its cluster, or null if it does not name a replaced cluster. */
export const useSuccessorUrl = (): string | null => {
  const { replacedClusters } = useSituation();
  const [path] = useLocation();
  const [search] = useSearchParams();
  const inPath = findPathCluster(path);
  const successorId = findByRef(replacedClusters, inPath ?? search.get('cluster'))?.successorId;
  if (!successorId) return null;
  const query = new URLSearchParams(search);
  if (query.has('cluster')) query.set('cluster', successorId);
  const newPath = inPath ? path.split('/').with(2, successorId).join('/') : path;
  return query.size > 0 ? `${newPath}?${query}` : newPath;
};

/** @returns null if there is no cluster or the clusters are still loading. */
export const useCluster = (): ClusterSummary | null => {
  const { clusters, replacedClusters } = useSituation();
  const [path] = useLocation();
  const [search] = useSearchParams();
  const requested = findPathCluster(path) ?? search.get('cluster');
  const findCluster = (ref: string | null) =>
    findByRef(clusters, findByRef(replacedClusters, ref)?.successorId ?? ref);
  const remembered = findCluster(sessionStorage.getItem(storageKey));
  const cluster =
    findCluster(requested) ?? (remembered?.state === 'DISSOLVED' ? null : remembered) ?? clusters[0] ?? null;
  const id = cluster?.id;
  useEffect(() => {
    if (id !== undefined && requested !== null) sessionStorage.setItem(storageKey, id);
  }, [id, requested]);
  return cluster;
};

/**
 * Returns a function that adds the cluster to a page's URL. With a single cluster, the parameter is omitted.
 */
export const useClusterHref = (): ((path: string, cluster?: string) => string) => {
  const { clusters } = useSituation();
  const current = useCluster();
  return (path, cluster = current?.id) =>
    clusters.length < 2 || cluster === undefined ? path : `${path}?${new URLSearchParams({ cluster })}`;
};

/** Returns a function that adds `--cluster` to the commands in a text, if there are several clusters. */
export const useNameCluster = (id: string): ((text: string) => string) => {
  const { clusters } = useSituation();
  const name = clusters.length > 1 ? (findByRef(clusters, id)?.name ?? null) : null;
  return (text) => nameClusterInText(text, name);
};

/** Resolves a cluster from a URL, which may have its name. Grants have only ids. */
export const useClusterId = (idOrName: string): string =>
  findByRef(useSituation().clusters, idOrName)?.id ?? idOrName;
