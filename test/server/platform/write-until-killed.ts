// A child process for database-crash.slow.test.ts. It writes to a database until it is killed, and prints the
// key of each acknowledged write.
import { createDatabase } from '../../../server/platform/database/database.ts';

const [file = '', prefix = ''] = process.argv.slice(2);

try {
  const db = await createDatabase({ file });
  process.stdout.write('open\n');
  const writeForever = async (name: string) => {
    for (let n = 0; ; n++) {
      const key = `${prefix}-${name}-${n}`;
      // The two rows belong together: after a crash, either both exist or neither does.
      await db.write(async (tx) => {
        await tx.setting.create({ data: { key, value: 'left' } });
        await tx.setting.create({ data: { key: `${key}/twin`, value: 'right' } });
      });
      process.stdout.write(`${key}\n`);
    }
  };
  // These writes are batched with the others, and must always be rolled back.
  const failForever = async () => {
    for (let n = 0; ; n++)
      await db
        .write(async (tx) => {
          await tx.setting.create({ data: { key: `${prefix}-${n}/never`, value: '' } });
          throw new Error('never');
        })
        .catch(() => undefined);
  };
  await Promise.all([...['a', 'b', 'c', 'd', 'e'].map(writeForever), failForever()]);
} catch (error) {
  process.stdout.write(`${error instanceof Error && 'code' in error ? error.code : error}\n`);
  process.exit(1);
}
