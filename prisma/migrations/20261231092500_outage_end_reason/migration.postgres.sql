-- AlterTable
ALTER TABLE "Outage" RENAME COLUMN "ending" TO "endReason";
