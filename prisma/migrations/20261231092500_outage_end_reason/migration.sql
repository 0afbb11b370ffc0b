-- AlterTable
ALTER TABLE "Outage" RENAME COLUMN "ending" TO "endReason";

-- DropIndex
DROP INDEX "NodeChange_newValue_at_id_idx";

-- DropIndex
DROP INDEX "NodeChange_actorId_at_id_idx";

-- DropIndex
DROP INDEX "NodeChange_labelKey_at_id_idx";

-- DropIndex
DROP INDEX "NodeChange_field_at_id_idx";

-- DropIndex
DROP INDEX "Outage_startedAt_id_idx";

-- CreateIndex
CREATE INDEX "NodeChange_newValue_covering_idx" ON "NodeChange"("newValue", "at", "id", "actorId", "labelKey", "field", "clusterId");

-- CreateIndex
CREATE INDEX "NodeChange_actorId_at_id_labelKey_field_clusterId_idx" ON "NodeChange"("actorId", "at", "id", "labelKey", "field", "clusterId");

-- CreateIndex
CREATE INDEX "NodeChange_labelKey_at_id_clusterId_idx" ON "NodeChange"("labelKey", "at", "id", "clusterId");

-- CreateIndex
CREATE INDEX "NodeChange_field_at_id_clusterId_idx" ON "NodeChange"("field", "at", "id", "clusterId");

-- CreateIndex
CREATE INDEX "Outage_startedAt_id_endedAt_clusterId_idx" ON "Outage"("startedAt", "id", "endedAt", "clusterId");
