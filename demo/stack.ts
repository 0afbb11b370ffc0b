// The demo's stack: a site, and a stand-in for its database with a local volume.
import type { DemoSystem } from './system.ts';

export const stackName = 'blog';

const dataBytes = 24 * 2 ** 20;
const webScript = "trap 'exit 0' TERM; while :; do echo GET /posts 200; sleep 2; done";
const dbScript = `trap 'exit 0' TERM; test -e /data/rows || head -c ${dataBytes} /dev/zero > /data/rows; echo ready for connections; while :; do sleep 5 & wait; echo checkpoint complete; done`;

/** The demo's real engines cannot pull images, and may lack the kernel modules for virtual IPs. */
export const formatStackFile = (webReplicas: number): string => `services:
  web:
    image: bb:1
    command: [sh, -c, "${webScript}"]
    deploy:
      replicas: ${webReplicas}
      endpoint_mode: dnsrr
      update_config: { order: start-first, monitor: 1s }
  db:
    image: bb:1
    command: [sh, -c, "${dbScript}"]
    volumes: ["data:/data"]
    deploy:
      endpoint_mode: dnsrr
      update_config: { monitor: 1s }
volumes:
  data:
`;

/** A simulated task runs no program, so the demo writes the file that the database would write. */
export const writeSimulatedData = ({ world }: DemoSystem): void => {
  for (const { disk } of world?.engines() ?? [])
    disk.volumes.get(`${stackName}_data`)?.files?.set('rows', dataBytes);
};
