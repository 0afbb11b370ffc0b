-- AlterTable
ALTER TABLE "Cluster" ADD COLUMN "protectFully" BOOLEAN NOT NULL DEFAULT false;

-- AlterTable
ALTER TABLE "ServicePin" ADD COLUMN "detailsJson" TEXT;
