// Explains why a task waits for the managers to allocate its addresses and ports.

/** The service's networks and ports, which the managers allocate before a task is assigned to a node. */
export type ServiceEndpoints = { networks: readonly unknown[]; ports: readonly { mode?: string }[] };

/** Every task is briefly NEW. Only a longer wait indicates that the allocator lacks something. */
export const allocationGraceMs = 10_000;

/** Docker's allocator reports no reason while it waits, so this infers one. */
export const explainAllocationWait = ({
  networks,
  ports,
}: ServiceEndpoints): { summary: string; text: string } => {
  if (networks.length > 0) {
    const summary = 'waits for an IP address';
    return {
      summary,
      text: `${summary}; one of its networks may be full. For a larger subnet, create a new network`,
    };
  }
  if (ports.some(({ mode }) => mode === 'ingress')) {
    const summary = 'waits for an IP address or a published port';
    return { summary, text: `${summary}; the ingress network may be full` };
  }
  const summary = ports.length > 0 ? 'waits for a free published port' : 'waits for the managers';
  return { summary, text: summary };
};
