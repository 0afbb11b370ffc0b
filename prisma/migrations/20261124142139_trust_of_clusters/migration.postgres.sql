-- AlterTable
ALTER TABLE "Cluster" ADD COLUMN "caRotationJson" TEXT COLLATE "C";
ALTER TABLE "Cluster" ADD COLUMN "managerTokenSeenAt" TIMESTAMP(3);
ALTER TABLE "Cluster" ADD COLUMN "unlockKeyRevealedAt" TIMESTAMP(3);
ALTER TABLE "Cluster" ADD COLUMN "unlockKeyRotatedAt" TIMESTAMP(3);
ALTER TABLE "Cluster" ADD COLUMN "unlockKeySeenAt" TIMESTAMP(3);
ALTER TABLE "Cluster" ADD COLUMN "workerTokenSeenAt" TIMESTAMP(3);
