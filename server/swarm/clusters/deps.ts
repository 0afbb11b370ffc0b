import type { GetClusterScope } from '../../hosts/actions.ts';
import type { HostDeps } from '../../hosts/deps.ts';
import type { Managers } from './managers/managers.ts';
import type { Clusters } from './registry.ts';

/** Dependencies of a module that needs clusters and their managers in addition to hosts. */
export type ClusterDeps = HostDeps & { clusters: Clusters; managers: Managers; scopeOf: GetClusterScope };
