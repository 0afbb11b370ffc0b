// The configuration of Relay's store.
import { pagedTypes } from '../generated/cache-types.ts';
import { createEntityIdReader, type ResponseObject } from './identity.ts';

export type RelayConfig = { getDataID(object: ResponseObject, typename: string): string | undefined };

/** Returns options for `new Environment()`. */
export const createRelayConfig = (): RelayConfig => {
  const readEntityId = createEntityIdReader();
  return {
    getDataID: (object, typename) => {
      const id = readEntityId(typename, object);
      if (id === null) return undefined;
      // `@deleteEdge` looks for a record by the plain id. The items of connections have ids that no other type uses.
      return pagedTypes.includes(typename) ? id : `${typename}:${id}`;
    },
  };
};
