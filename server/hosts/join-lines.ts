// The install commands that also join their hosts to a cluster. Each is a principal, and joins in its own name.
import type { Enrolment as Row } from '../../prisma/generated/client.ts';
import type { Permission } from '../../shared/permissions.ts';
import { installLineIdPrefix, type Principal, toActor } from '../access/principals.ts';
import type { Actor, Requester } from '../audit/actor.ts';
import type { Database } from '../platform/database/database.ts';
import { uuidv7 } from '../platform/ids.ts';
import type { LineTrust } from './agents/line-trust.ts';
import type { Host, NodeSettings } from './host.ts';

export type JoinLineSettings = {
  clusterId: string;
  labels: { key: string; value: string }[];
  availability: NodeSettings['availability'];
  /** How long a host may be gone before it is removed. Null if its hosts are not ephemeral. */
  ephemeralMinutes: number | null;
  /** The server's certificate when the line was created. */
  trust: LineTrust;
  /** Set once a host has used the line although its pin no longer matched, so its machines trust the private CA. */
  isCaTrusted?: true;
  /** Set if a rotation of the server's key made the line expire. */
  isEndedByKeyRotation?: true;
};

export type JoinLine = JoinLineSettings &
  Pick<Row, 'id' | 'hostName' | 'createdAt' | 'expiresAt' | 'revokedAt' | 'suspendedAt'> & {
    /** Its hosts are not ephemeral, and it has added all that it may. */
    isUsedUp: boolean;
  };

type LineRow = Omit<Row, 'hash'>;

export const parseJoinSettings = ({ joinJson }: Pick<Row, 'joinJson'>): JoinLineSettings | null =>
  joinJson === null ? null : JSON.parse(joinJson);

/** A revoked or suspended line joins no more hosts, but still removes its ephemeral ones. */
const listLinePermissions = ({ revokedAt, suspendedAt, ephemeralMinutes }: JoinLine): Permission[] => [
  ...(revokedAt === null && suspendedAt === null ? (['host:join'] as const) : []),
  ...(ephemeralMinutes === null
    ? []
    : (['node:availability', 'node:remove', 'host:leave', 'host:update'] as const)),
];

/** Only a grant for all clusters covers a host that is in none. The server, not a host, chooses what a line does. */
export const toLinePrincipal = (line: JoinLine): Principal => ({
  kind: 'INSTALL_LINE',
  id: `${installLineIdPrefix}${line.id}`,
  name: `line:${line.hostName ?? line.id}`,
  grants: [{ role: 'viewer', permissions: listLinePermissions(line), clusters: null, stacks: null }],
  expiresAt: null,
});

/** Pass it to `operations.perform` to run an action as the line. */
export const toLineRequester = (line: JoinLine): Requester => ({
  actor: toActor(toLinePrincipal(line)),
  requestId: uuidv7(),
  sourceAddress: null,
});

export type JoinLines = Awaited<ReturnType<typeof openJoinLines>>;

/** The lines are cached, because permissions are checked synchronously. */
export const openJoinLines = async (db: Database) => {
  const lines = new Map<string, JoinLine>();
  const listeners: (() => void)[] = [];

  const cache = (row: LineRow): void => {
    const settings = parseJoinSettings(row);
    if (!settings) return;
    const { id, hostName, createdAt, expiresAt, revokedAt, suspendedAt } = row;
    const isUsedUp = row.usedAt !== null && settings.ephemeralMinutes === null;
    lines.set(id, { ...settings, id, hostName, createdAt, expiresAt, revokedAt, suspendedAt, isUsedUp });
    for (const listener of listeners) listener();
  };
  for (const row of await db.read.enrolment.findMany({ where: { joinJson: { not: null } } })) cache(row);

  const update = async (id: string, change: Partial<JoinLineSettings>): Promise<void> => {
    const updated = await db.write(async (tx) => {
      const settings = parseJoinSettings(await tx.enrolment.findUniqueOrThrow({ where: { id } }));
      const joinJson = JSON.stringify({ ...settings, ...change });
      return tx.enrolment.update({ where: { id }, data: { joinJson } });
    });
    // A revocation or confirmation may have been cached since the write.
    const { revokedAt, suspendedAt } = lines.get(id) ?? updated;
    cache({ ...updated, revokedAt: updated.revokedAt ?? revokedAt, suspendedAt });
  };

  return {
    /** @param id the id of the enrolment. */
    find: (id: string): JoinLine | null => lines.get(id) ?? null,
    /** Returns the line that added the host, if that line joins hosts. It may be expired or revoked. */
    findByHost: ({ enrolmentId }: Pick<Host, 'enrolmentId'>): JoinLine | null =>
      lines.get(enrolmentId ?? '') ?? null,
    findByActor: ({ id }: Pick<Actor, 'id'>): JoinLine | null =>
      (id.startsWith(installLineIdPrefix) && lines.get(id.slice(installLineIdPrefix.length))) || null,
    list: (): JoinLine[] => [...lines.values()],
    /** Call it with each enrolment that was created, used up, confirmed or revoked, once that is committed. */
    cache,
    /** Makes the lines of a lost cluster join the one that it was rebuilt into. */
    moveToCluster: async (from: string, into: string): Promise<void> => {
      for (const { id, clusterId } of [...lines.values()])
        if (clusterId === from) await update(id, { clusterId: into });
    },
    markCaTrusted: (id: string): Promise<void> => update(id, { isCaTrusted: true }),
    onChange: (listener: () => void): void => void listeners.push(listener),
  };
};
