-- DropIndex
DROP INDEX "NodeChange_newValue_covering_idx";

-- DropIndex
DROP INDEX "NodeChange_actorId_at_id_labelKey_field_clusterId_idx";

-- CreateIndex
CREATE INDEX "NodeChange_newValue_covering_idx" ON "NodeChange"("newValue", "field", "at", "id", "actorId", "labelKey", "clusterId");

-- CreateIndex
CREATE INDEX "NodeChange_actorId_field_at_id_labelKey_clusterId_idx" ON "NodeChange"("actorId", "field", "at", "id", "labelKey", "clusterId");
