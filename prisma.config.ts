import { defineConfig } from 'prisma/config';

/**
 * This file is used only by `prisma generate`. `npm run migrate` writes the migrations, and the server
 * applies them at startup.
 */
export default defineConfig({ schema: 'prisma/schema.prisma', datasource: { url: 'file:./data/skep.db' } });
