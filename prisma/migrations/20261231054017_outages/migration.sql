-- CreateTable
CREATE TABLE "Outage" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "clusterId" TEXT NOT NULL,
    "nodeId" TEXT NOT NULL,
    "hostId" TEXT,
    "machineName" TEXT NOT NULL,
    "cause" TEXT NOT NULL,
    "startedAt" DATETIME NOT NULL,
    "isStartExact" BOOLEAN NOT NULL,
    "endedAt" DATETIME,
    "isEndExact" BOOLEAN NOT NULL,
    "ending" TEXT
);

-- CreateTable
CREATE TABLE "ObservationGap" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "clusterId" TEXT NOT NULL,
    "clusterName" TEXT NOT NULL,
    "cause" TEXT NOT NULL,
    "startedAt" DATETIME NOT NULL,
    "endedAt" DATETIME,
    "recoveredSince" DATETIME
);

-- CreateIndex
CREATE INDEX "Outage_startedAt_id_idx" ON "Outage"("startedAt", "id");

-- CreateIndex
CREATE INDEX "Outage_nodeId_idx" ON "Outage"("nodeId");

-- CreateIndex
CREATE INDEX "Outage_machineName_idx" ON "Outage"("machineName");

-- CreateIndex
CREATE INDEX "Outage_endedAt_idx" ON "Outage"("endedAt");

-- CreateIndex
CREATE INDEX "ObservationGap_startedAt_id_idx" ON "ObservationGap"("startedAt", "id");

-- CreateIndex
CREATE INDEX "ObservationGap_endedAt_idx" ON "ObservationGap"("endedAt");
