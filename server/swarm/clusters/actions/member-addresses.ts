// Compares the addresses that a repeated init or join asks for with those that the member has.
import * as z from 'zod';
import { resolveHostAddress, stripPort } from '../../../hosts/addresses.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Database } from '../../../platform/database/database.ts';

export type MemberAddresses = Record<'advertiseAddr' | 'listenAddr' | 'dataPathAddr', string | null>;
/** `setting` is a noun, such as `advertised address`. */
export type SettingDifference = { setting: string; current: string; requested: string };

const argsSchema = z.object({ listenAddr: z.string(), dataPathAddr: z.string().nullish() });

/** No engine reports these two addresses, so they are known only while Skep has the command that set them. */
export const readSentAddresses = async (
  db: Pick<Database, 'read'>,
  hostId: string,
  nodeId: string,
): Promise<z.infer<typeof argsSchema> | undefined> => {
  const command = await db.read.command.findFirst({
    where: {
      hostId,
      kind: { in: ['InitSwarm', 'JoinSwarm', 'RecoverSwarm'] },
      state: 'DONE',
      resultJson: { contains: nodeId },
    },
    orderBy: { id: 'desc' },
    select: { argsJson: true },
  });
  return argsSchema.safeParse(command && JSON.parse(command.argsJson)).data;
};

const parsePort = (address: string): string | undefined =>
  stripPort(address) === address ? undefined : /:(\d+)$/.exec(address)?.[1];

/** Only addresses that are both requested and known are compared. */
export const findAddressDifferences = async (
  db: Pick<Database, 'read'>,
  { id, report }: Host,
  { advertiseAddr, listenAddr, dataPathAddr }: MemberAddresses,
): Promise<SettingDifference[]> => {
  if (!report?.swarm?.nodeId) return [];
  const { nodeId, nodeAddress, remoteManagers } = report.swarm;
  const managerAddress = remoteManagers.find((manager) => manager.nodeId === nodeId)?.address;
  const sent = listenAddr || dataPathAddr ? await readSentAddresses(db, id, nodeId) : undefined;
  const normalize = (address: string): string => resolveHostAddress(report, address) ?? address;
  const compare = (
    setting: string,
    current: string | null | undefined,
    requested: string | null,
  ): SettingDifference[] => {
    if (!current || !requested) return [];
    const [currentPort, requestedPort] = [current, requested].map(parsePort);
    const isSame =
      normalize(current) === normalize(requested) &&
      (!currentPort || !requestedPort || currentPort === requestedPort);
    return isSame ? [] : [{ setting, current, requested }];
  };
  return [
    ...compare('advertised address', managerAddress ?? nodeAddress, advertiseAddr),
    ...compare('listen address', sent?.listenAddr, listenAddr),
    ...compare('data path address', sent && (sent.dataPathAddr ?? nodeAddress), dataPathAddr),
  ];
};

export const formatDifference = ({ setting, current, requested }: SettingDifference): string =>
  `the ${setting} ${current}, not ${requested}`;
