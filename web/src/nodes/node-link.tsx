// The name of a node in the current cluster. It is a link if the viewer may open the node's page.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { useCluster } from '../frame/cluster.ts';
import { useHasWholeCluster } from '../session/viewer.tsx';

export const NodeLink = ({ id, children }: { id: string | null; children: ReactNode }) =>
  useHasWholeCluster(useCluster()?.id) ? <Link href={`/nodes/${id}`}>{children}</Link> : children;
