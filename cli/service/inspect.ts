// `skep service inspect`
import type { Command } from 'commander';
import { formatServiceKind } from '../../shared/service-kind.ts';
import { serviceNotFoundError, showFound } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { ServiceDetailsDocument } from '../generated/documents.ts';
import { addPrettyOption, type PrettyOptions, printInspected } from '../output/inspect-output.ts';
import { resolveCluster } from '../resolve-names.ts';
import { fetchNetworkNames, replaceIdsWithNames } from '../service/network-ids.ts';
import { formatPrettyService } from '../service/pretty.ts';
import { withDockerDefaults } from '../service/with-defaults.ts';
import { warnStale } from '../stale.ts';

export const addServiceInspect = (runtime: CliRuntime, service: Command): void => {
  addSubcommand<PrettyOptions>(
    runtime,
    service,
    'inspect <service...>',
    {
      summary: 'Display detailed information on services',
      template: 'short',
      examples: ['service inspect web', "service inspect --format '{{json .Endpoint}}' web"],
    },
    addPrettyOption,
    async (session, names, options) => {
      const { id: cluster, name } = await resolveCluster(session);
      const results = [];
      let isStale = false;
      for (const id of names) {
        const { service: found } = await session.request(ServiceDetailsDocument, { cluster, id });
        isStale ||= found?.stale ?? false;
        results.push(found ?? serviceNotFoundError(id));
      }
      if (isStale) await warnStale(session, name);
      const networks =
        options.pretty && !isStale ? await fetchNetworkNames(session, cluster) : new Map<string, string>();
      await showFound(results, (found) =>
        printInspected(
          session,
          found,
          options,
          ({ docker }) => withDockerDefaults(Object(docker)),
          ({ docker, classification, pin }) =>
            formatPrettyService(
              replaceIdsWithNames(withDockerDefaults(Object(docker)), networks),
              classification && formatServiceKind(classification),
              pin?.hosts.map(({ name, isHeld }) => (isHeld ? `${name} (held)` : name)).join(', '),
            ),
          // Docker's fields, plus the fields that Skep printed before it added those.
          ({ docker, stale: _, ...skepFields }) => ({ ...withDockerDefaults(Object(docker)), ...skepFields }),
        ),
      );
      return 'succeeded';
    },
  );
};
