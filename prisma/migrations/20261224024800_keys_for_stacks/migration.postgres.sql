-- AlterTable
ALTER TABLE "ApiKey" ADD COLUMN "stacksJson" TEXT COLLATE "C";
