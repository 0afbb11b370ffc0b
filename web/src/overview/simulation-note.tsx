// The note on the overview of a cluster whose engines are simulated, as in the demo without root.
import type { ReactNode } from 'react';
import { EngineSystemDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';

/** Every engine of lab/simulated reports this operating system. */
const simulatedSystem = 'Simulated Linux';

/** One host is enough to tell, because simulated and real engines cannot share a swarm. */
export const SimulationNote = ({ cluster }: { cluster: string }): ReactNode => {
  const pause = usePermission(wholeCluster(cluster))('host:read') !== null;
  const { data } = useLiveQuery(EngineSystemDocument, { cluster }, { topics: [], pause });
  return (
    data?.hosts.edges[0]?.node.engine?.operatingSystem === simulatedSystem && (
      <span className="simulation-note">The Docker engines are simulated: tasks run no real containers.</span>
    )
  );
};
