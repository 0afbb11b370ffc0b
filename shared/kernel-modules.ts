// The kernel modules that swarm networks need, by their field in an agent's report.

export const kernelModules = { ipvs: 'ip_vs', esp: 'esp4', vxlan: 'vxlan' } as const;
