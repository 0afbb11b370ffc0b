import './schema/backlinks.ts';
import './schema/content.ts';
import './schema/queries.ts';
import './schema/rolled-back-updates.ts';
import './schema/version.ts';
