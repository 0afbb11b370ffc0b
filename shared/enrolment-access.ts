// Decides whether a viewer sees install commands. The query `enrolments` is empty for one that does not.

type Grant = { effectivePermissions: readonly string[]; clusters: readonly string[] | null };

export const mayManageEnrolments = (grants: readonly Grant[]): boolean =>
  grants.some(
    ({ effectivePermissions, clusters }) => clusters === null && effectivePermissions.includes('host:enrol'),
  );
