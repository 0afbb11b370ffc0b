-- AlterTable
ALTER TABLE "Enrolment" ADD COLUMN     "suspendedAt" TIMESTAMP(3);
