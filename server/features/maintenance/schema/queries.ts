// GraphQL queries for rolling maintenance.
import { builder, guarded } from '../../../graphql/builder.ts';

builder.queryFields((t) => ({
  maintenanceHooks: t.stringList({
    ...guarded(
      'maintenance:run',
      'Names of the HTTP hooks that `rollMaintenance` can call, from the server’s configuration.',
    ),
    resolve: (_, __, { hooks }) => [...hooks.names],
  }),
}));
