-- AlterTable
ALTER TABLE "Expectation" ADD COLUMN "commandId" TEXT;
ALTER TABLE "Expectation" ADD COLUMN "detailsJson" TEXT;

-- AlterTable
ALTER TABLE "Operation" ADD COLUMN "cancellationJson" TEXT;

-- RedefineTables
PRAGMA defer_foreign_keys=ON;
PRAGMA foreign_keys=OFF;
CREATE TABLE "new_NodeChange" (
    "id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
    "nodeId" TEXT NOT NULL,
    "seq" INTEGER NOT NULL,
    "clusterId" TEXT NOT NULL,
    "version" INTEGER NOT NULL,
    "at" DATETIME NOT NULL,
    "field" TEXT NOT NULL,
    "changeJson" TEXT NOT NULL,
    "actorJson" TEXT NOT NULL,
    "action" TEXT,
    "reason" TEXT,
    "operationId" TEXT,
    "hostId" TEXT,
    "machineName" TEXT,
    "detailsJson" TEXT,
    "isInternal" BOOLEAN NOT NULL,
    "actorId" TEXT NOT NULL,
    "labelKey" TEXT,
    "newValue" TEXT
);
INSERT INTO "new_NodeChange" ("id", "action", "actorJson", "at", "changeJson", "clusterId", "field", "nodeId", "operationId", "reason", "seq", "version", "isInternal", "actorId", "labelKey", "newValue")
SELECT ROW_NUMBER() OVER (ORDER BY "at", "seq", "nodeId"), "action", "actorJson", "at", "changeJson", "clusterId", "field", "nodeId", "operationId", "reason", "seq", "version",
    "field" = 'AVAILABILITY' AND COALESCE("action", '') = 'joinHosts',
    json_extract("actorJson", '$.id'),
    CASE WHEN "field" = 'LABELS' THEN substr(json_extract("changeJson", '$.path'), 8, 255) END,
    lower(substr(json_extract("changeJson", '$.new'), 1, 255))
FROM "NodeChange";
DROP TABLE "NodeChange";
ALTER TABLE "new_NodeChange" RENAME TO "NodeChange";
CREATE INDEX "NodeChange_nodeId_field_seq_idx" ON "NodeChange"("nodeId", "field", "seq");
CREATE INDEX "NodeChange_nodeId_at_id_idx" ON "NodeChange"("nodeId", "at", "id");
CREATE INDEX "NodeChange_clusterId_at_id_idx" ON "NodeChange"("clusterId", "at", "id");
CREATE INDEX "NodeChange_field_at_id_idx" ON "NodeChange"("field", "at", "id");
CREATE INDEX "NodeChange_actorId_at_id_idx" ON "NodeChange"("actorId", "at", "id");
CREATE INDEX "NodeChange_labelKey_at_id_idx" ON "NodeChange"("labelKey", "at", "id");
CREATE INDEX "NodeChange_newValue_at_id_idx" ON "NodeChange"("newValue", "at", "id");
CREATE UNIQUE INDEX "NodeChange_nodeId_seq_key" ON "NodeChange"("nodeId", "seq");
PRAGMA foreign_keys=ON;
PRAGMA defer_foreign_keys=OFF;
