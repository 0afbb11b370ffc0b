// The refusal for a change that an OAuth token may not make, whatever its person's grants are.
import { cliClientId } from '../../shared/oauth.ts';
import type { Actor } from '../audit/actor.ts';
import { Failure } from '../platform/failure.ts';
import type { Traits } from './traits.ts';

/** @param activity completes the message "a token cannot". */
export const refuseToken = (activity: string): Failure =>
  new Failure('FORBIDDEN', `a token cannot ${activity}`, 'sign in to Skep’s console, and do it there');

export const findTokenRefusal = ({ client }: Actor, { issuesCredential }: Traits): Failure | null => {
  if (client === undefined) return null;
  if (issuesCredential === 'signInLink') return refuseToken('create a sign-in link');
  if (issuesCredential === 'installCommand' && client !== cliClientId)
    return new Failure(
      'FORBIDDEN',
      'a frontend’s token cannot create or confirm an install command',
      'use Skep’s console or skep login',
    );
  return null;
};
