-- AlterTable
ALTER TABLE "Host" ADD COLUMN "isEphemeral" BOOLEAN NOT NULL DEFAULT false;
