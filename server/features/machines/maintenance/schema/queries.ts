// GraphQL queries for rolling maintenance.
import { builder, withPermission } from '../../../../graphql/builder.ts';

builder.queryFields((t) => ({
  maintenanceHooks: t.stringList({
    ...withPermission(
      'maintenance:run',
      'Names of the HTTP hooks that `rollMaintenance` can call, from the server’s configuration.',
    ),
    resolve: (_, __, { hooks }) => [...hooks.names],
  }),
}));
