// Learns whether the machines of an install command trust a private CA, which the server cannot know in advance.
import type { LineTrust } from '../../../hosts/agents/line-trust.ts';
import type { JoinLines } from '../../../hosts/join-lines.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Log } from '../../../platform/log.ts';

type Deps = { hosts: Hosts; joinLines: JoinLines; getLineTrust: () => LineTrust; log: Log };

/** A new host that got past an outdated pin has verified the certificate by its CA. One that returns downloads nothing. */
export const watchCaTrust = ({ hosts, joinLines, getLineTrust, log }: Deps): void =>
  hosts.onChange((host, before) => {
    if (before || host.autoJoin?.isReturning || host.retiredAt) return;
    const line = joinLines.findByHost(host);
    if (!line || line.isCaTrusted || line.trust.issuer === 'SELF') return;
    const { pin, issuer } = getLineTrust();
    if (issuer === 'PRIVATE_CA' && pin !== line.trust.pin)
      joinLines
        .markCaTrusted(line.id)
        .catch((err: unknown) => log.warn({ err, enrolment: line.id }, 'an install command was not updated'));
  });
