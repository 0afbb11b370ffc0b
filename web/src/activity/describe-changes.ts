// The wording of actors, which the console shares with `skep`.
export { formatActor } from '../../../shared/activity/describe-record.ts';
