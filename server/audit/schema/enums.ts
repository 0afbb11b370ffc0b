// The GraphQL enums for the audit log.
import { builder } from '../../graphql/builder.ts';

export const ActorKindEnum = builder.enumType('ActorKind', {
  description: 'Who or what made a change.',
  values: {
    API_KEY: { description: 'A program that uses an API key.' },
    PERSON: { description: 'A person who signed in.' },
    AGENT: { description: 'A host’s agent.' },
    SYSTEM: { description: 'The Skep server.' },
    EXTERNAL: { description: 'Someone who changed the engine without Skep. Docker does not report who.' },
    ANONYMOUS: { description: 'A caller without a valid key.' },
    GIT_SOURCE: { description: 'The sync of a stack that follows a git repository.' },
    INSTALL_LINE: { description: 'An install command that joins or removes one of its hosts.' },
  } as const,
});

export const JoinTokenRoleEnum = builder.enumType('JoinTokenRole', {
  description: 'One of the two join tokens of a swarm.',
  values: {
    WORKER: { description: 'The token that joins workers.' },
    MANAGER: { description: 'The token that joins managers.' },
  } as const,
});

export const AuditPhase = builder.enumType('AuditPhase', {
  description: 'What an audit record is a record of.',
  values: {
    INTENT: { description: 'Written before an operation changes anything.' },
    OUTCOME: { description: 'Written once, when an operation has ended.' },
    SECRET_READ: { description: 'Written before a secret is read.' },
    AUDIT_EXPORT: { description: 'Written before an audit export is sent.' },
    ACCESS: {
      description: 'Written before logs or the values of a version are read, or a program is run in a task.',
    },
    OBSERVED: { description: 'A change that Skep saw but did not make.' },
    DENIED: {
      description:
        'A request without a valid key or permission, or above the rate limit. The first ones from a source get a record each; later ones are combined, with their number and times in `input`.',
    },
  } as const,
});
