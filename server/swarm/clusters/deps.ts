import type { ScopeOf } from '../../hosts/actions.ts';
import type { HostDeps } from '../../hosts/parts.ts';
import type { Managers } from './managers/managers.ts';
import type { Clusters } from './registry.ts';

/** What a part is made with that also knows clusters and their managers. */
export type ClusterDeps = HostDeps & { clusters: Clusters; managers: Managers; scopeOf: ScopeOf };
