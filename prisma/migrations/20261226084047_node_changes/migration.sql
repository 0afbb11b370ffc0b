-- CreateTable
CREATE TABLE "NodeChange" (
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

    PRIMARY KEY ("nodeId", "seq")
);

-- CreateTable
CREATE TABLE "AuditName" (
    "name" TEXT NOT NULL,
    "kind" TEXT NOT NULL,
    "id" TEXT NOT NULL,
    "clusterId" TEXT NOT NULL,

    PRIMARY KEY ("name", "kind", "id", "clusterId")
);

-- CreateIndex
CREATE INDEX "NodeChange_nodeId_field_seq_idx" ON "NodeChange"("nodeId", "field", "seq");
