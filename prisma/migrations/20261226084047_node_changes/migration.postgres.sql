-- CreateTable
CREATE TABLE "AuditName" (
    "name" TEXT COLLATE "C" NOT NULL,
    "kind" TEXT COLLATE "C" NOT NULL,
    "id" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "AuditName_pkey" PRIMARY KEY ("name","kind","id","clusterId")
);

-- CreateTable
CREATE TABLE "NodeChange" (
    "nodeId" TEXT COLLATE "C" NOT NULL,
    "seq" BIGINT NOT NULL,
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "version" BIGINT NOT NULL,
    "at" TIMESTAMP(3) NOT NULL,
    "field" TEXT COLLATE "C" NOT NULL,
    "changeJson" TEXT COLLATE "C" NOT NULL,
    "actorJson" TEXT COLLATE "C" NOT NULL,
    "action" TEXT COLLATE "C",
    "reason" TEXT COLLATE "C",
    "operationId" TEXT COLLATE "C",

    CONSTRAINT "NodeChange_pkey" PRIMARY KEY ("nodeId","seq")
);

-- CreateIndex
CREATE INDEX "NodeChange_nodeId_field_seq_idx" ON "NodeChange"("nodeId", "field", "seq");
