// Describes each failed request of the polling client, with the tasks that have had its address.
import type { LabHost } from '../../../lab/host.ts';
import { callDocker, listNodes } from '../docker.ts';
import type { Availability } from './client.ts';

type Task = {
  NodeID?: string;
  Status: { State: string; Timestamp: string };
  NetworksAttachments?: { Addresses?: string[] }[];
};

export const describeFailures = async (
  manager: LabHost,
  services: Record<string, Availability>,
): Promise<string[]> => {
  const tasks = await callDocker<Task[]>(manager, 'GET', '/tasks');
  const hostnames = new Map(
    (await listNodes(manager)).map(({ ID, Description }) => [ID, Description.Hostname]),
  );
  const describeTasks = (address: string): string =>
    tasks
      .filter(({ NetworksAttachments = [] }) =>
        NetworksAttachments.some(({ Addresses = [] }) =>
          Addresses.some((cidr) => cidr.startsWith(`${address}/`)),
        ),
      )
      .map(({ NodeID = '', Status }) => `${hostnames.get(NodeID)}, ${Status.State} since ${Status.Timestamp}`)
      .join('; ');
  return Object.entries(services).flatMap(([service, { failures }]) =>
    failures.map(({ at, address, error }) =>
      address === ''
        ? `${at.toISOString()} ${service}: no address`
        : `${at.toISOString()} ${service} ${address} (${describeTasks(address)}): ${error || 'timeout'}`,
    ),
  );
};
