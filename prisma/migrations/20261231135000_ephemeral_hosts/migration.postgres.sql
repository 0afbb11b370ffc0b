-- AlterTable
ALTER TABLE "Host" ADD COLUMN "isEphemeral" BOOLEAN NOT NULL DEFAULT false;
ALTER TABLE "Host" ADD COLUMN "volumesReadAt" TIMESTAMP(3);

-- AlterTable
ALTER TABLE "FormerHost" ADD COLUMN "returnJson" TEXT COLLATE "C";

-- CreateIndex
CREATE INDEX "FormerHost_forgottenAt_idx" ON "FormerHost"("forgottenAt");
