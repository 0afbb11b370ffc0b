// Derives from the schema which fields a GET may not select. Proxies and browsers store URLs, and repeat GET requests.
import {
  type GraphQLArgument,
  type GraphQLField,
  type GraphQLSchema,
  getNamedType,
  isInputObjectType,
  isObjectType,
} from 'graphql';
import type { Permission } from '../../shared/permissions.ts';
import { getFieldPermission } from '../graphql/projection.ts';

/**
 * Fields with these permissions only list what Skep and its clusters know. A field with any other permission, also a
 * new one, may connect to a git server or a registry, or write an audit record.
 */
const listingPermissions: ReadonlySet<string> = new Set<Permission>([
  'cluster:read',
  'host:read',
  'operation:read',
  'audit:read',
  'webhook:read',
  'key:admin',
  'host:enrol',
  'maintenance:run',
]);

/** Any other input object, also a new one, may contain files, variables or credentials. */
const selectorTypePattern = /(Filter|Order)$|^LabelInput$/;
const secretNamePattern = /secret|passw|token$|credential|auth$|^key$|content|document|url$/i;

const mayHoldSecret = ({ name, type }: GraphQLArgument): boolean => {
  const namedType = getNamedType(type);
  return isInputObjectType(namedType)
    ? !selectorTypePattern.test(namedType.name)
    : secretNamePattern.test(name);
};

const isPostOnly = (field: GraphQLField<unknown, unknown>): boolean => {
  const permission = getFieldPermission(field);
  return (permission !== null && !listingPermissions.has(permission)) || field.args.some(mayHoldSecret);
};

/** Returns the fields as `Type.field`, without mutations and subscriptions, which a GET cannot run at all. */
export const listPostOnlyFields = (schema: GraphQLSchema): string[] =>
  Object.values(schema.getTypeMap())
    .filter(isObjectType)
    .filter((type) => type !== schema.getMutationType() && type !== schema.getSubscriptionType())
    .flatMap((type) =>
      Object.values(type.getFields())
        .filter(isPostOnly)
        .map(({ name }) => `${type.name}.${name}`),
    );
