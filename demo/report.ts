// Prints the demo's summary: the state of the cluster and of the audit log.
import type { GraphQLRequester } from '../lab/client.ts';

type Summary = {
  cluster: { state: string; quorum: { managers: number; tolerates: number } };
  verifyAudit: { ok: boolean; checked: number };
};

export const printSummary = async (
  request: GraphQLRequester,
  id: string,
  print: (line: string) => void,
): Promise<void> => {
  const { cluster, verifyAudit } = await request<Summary>(
    'query($id: ID!) { cluster(id: $id) { state quorum { managers tolerates } } verifyAudit { ok checked } }',
    { id },
  );
  const { managers, tolerates } = cluster.quorum;
  print(`The cluster is ${cluster.state}; managers: ${managers}, ${tolerates} can fail.`);
  const auditResult = verifyAudit.ok ? 'none was changed' : 'THE LOG WAS CHANGED';
  print(`The audit log has ${verifyAudit.checked} records; ${auditResult}.`);
};
