-- AlterTable
ALTER TABLE "Enrolment" ADD COLUMN "joinJson" TEXT COLLATE "C";

-- AlterTable
ALTER TABLE "Host" ADD COLUMN "autoJoinJson" TEXT COLLATE "C";
