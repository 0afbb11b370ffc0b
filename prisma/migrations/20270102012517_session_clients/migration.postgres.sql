-- AlterTable
ALTER TABLE "Session" ADD COLUMN     "client" TEXT COLLATE "C",
ADD COLUMN     "method" TEXT COLLATE "C";
