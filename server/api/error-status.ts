// Gives an error status to every request with `requireSuccess` that has failed. GraphQL over HTTP answers most errors
// with 200, which tools such as Ansible and curl take for a success.

import type { Plugin } from 'graphql-yoga';
import { isObject } from '../../shared/json.ts';

const statusByCode: Readonly<Record<string, number>> = { BAD_USER_INPUT: 400, FORBIDDEN: 403, INTERNAL: 500 };

/** This reads the text, because the document may be invalid. */
const requiresSuccess = (query: string, variables: Record<string, unknown>): boolean => {
  const [, literal, variable] = /\brequireSuccess\s*:\s*(?:(true)\b|\$(\w+))/.exec(query) ?? [];
  return (
    literal !== undefined ||
    (variable !== undefined && variables[variable] !== false) ||
    Object.values(variables).some((value) => isObject(value) && Boolean(value.requireSuccess))
  );
};

export const useErrorStatus: Plugin = {
  onExecutionResult: ({ result, context: { params } }) => {
    if (!result || !('errors' in result) || result.data) return;
    if (!requiresSuccess(params.query ?? '', params.variables ?? {})) return;
    // Yoga ignores a status that is marked with `spec`, unless the client accepts the newer media type.
    for (const { extensions } of result.errors ?? [])
      if (!extensions.http || extensions.http.spec)
        extensions.http = { status: statusByCode[String(extensions.code)] ?? 409 };
  },
};
