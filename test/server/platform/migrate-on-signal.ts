// A child process for apply-migrations.test.ts. It prints a line before and after it applies the migrations.
import { applyMigrations } from '../../../server/platform/database/apply-migrations.ts';

const [file = '', folder = ''] = process.argv.slice(2);
process.stdout.write('begin\n');
await applyMigrations({ file, folder });
process.stdout.write('done\n');
