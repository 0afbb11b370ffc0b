-- AlterTable
ALTER TABLE "Host" ADD COLUMN "isEphemeral" BOOLEAN NOT NULL DEFAULT false;
ALTER TABLE "Host" ADD COLUMN "volumesReadAt" DATETIME;

-- AlterTable
ALTER TABLE "FormerHost" ADD COLUMN "returnJson" TEXT;

-- CreateIndex
CREATE INDEX "FormerHost_forgottenAt_idx" ON "FormerHost"("forgottenAt");
