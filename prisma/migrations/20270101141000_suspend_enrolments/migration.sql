-- AlterTable
ALTER TABLE "Enrolment" ADD COLUMN "suspendedAt" DATETIME;
