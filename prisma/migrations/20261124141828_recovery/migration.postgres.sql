-- AlterTable
ALTER TABLE "Cluster" ADD COLUMN "formerManagersJson" TEXT COLLATE "C";
ALTER TABLE "Cluster" ADD COLUMN "splitJson" TEXT COLLATE "C";
