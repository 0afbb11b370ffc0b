// The demo's summary: the state of the cluster and of the audit log.
import type { Ask } from '../lab/client.ts';

type Summary = {
  cluster: { state: string; quorum: { managers: number; tolerates: number } };
  verifyAudit: { ok: boolean; checked: number };
};

export const showSummary = async (ask: Ask, id: string, say: (line: string) => void): Promise<void> => {
  const { cluster, verifyAudit } = await ask<Summary>(
    'query($id: ID!) { cluster(id: $id) { state quorum { managers tolerates } } verifyAudit { ok checked } }',
    { id },
  );
  const { managers, tolerates } = cluster.quorum;
  say(`The cluster is ${cluster.state}; managers: ${managers}, ${tolerates} can fail.`);
  const verdict = verifyAudit.ok ? 'none was changed' : 'THE LOG WAS CHANGED';
  say(`The audit log has ${verifyAudit.checked} records; ${verdict}.`);
};
