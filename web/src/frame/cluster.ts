// Selects the current cluster: the one in the URL, else the last selected one, else the one with the worst
// problems.
import { useEffect } from 'react';
import { useLocation, useSearchParams } from 'wouter';
import { type ClusterSummary, useSituation } from './situation.tsx';

const storageKey = 'skep-cluster';

/** Extracts the cluster from paths such as `/services/CLUSTER/web`. */
const clusterPathPattern = /^\/(?:(?:services|networks|stacks)\/([^/]+)\/.|deploy\/([^/]+))/;

/** @returns null if there is no cluster or the clusters are still loading. */
export const useCluster = (): ClusterSummary | null => {
  const { clusters } = useSituation();
  const [path] = useLocation();
  const [search] = useSearchParams();
  const requested = clusterPathPattern.exec(path)?.slice(1).find(Boolean) ?? search.get('cluster');
  const findCluster = (id: string | null) =>
    clusters.find((candidate) => candidate.id === id || candidate.name === id);
  const cluster =
    findCluster(requested) ?? findCluster(sessionStorage.getItem(storageKey)) ?? clusters[0] ?? null;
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

/** Resolves a cluster from a URL, which may have its name. Grants have only ids. */
export const useClusterId = (idOrName: string): string =>
  useSituation().clusters.find(({ id, name }) => id === idOrName || name === idOrName)?.id ?? idOrName;
