-- AlterTable
ALTER TABLE "Enrolment" ADD COLUMN "joinJson" TEXT;

-- AlterTable
ALTER TABLE "Host" ADD COLUMN "autoJoinJson" TEXT;
