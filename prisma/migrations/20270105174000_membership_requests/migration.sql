-- AlterTable
ALTER TABLE "HostMembership" ADD COLUMN "requestsJson" TEXT;
