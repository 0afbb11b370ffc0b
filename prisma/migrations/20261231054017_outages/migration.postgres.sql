-- CreateTable
CREATE TABLE "ObservationGap" (
    "id" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "clusterName" TEXT COLLATE "C" NOT NULL,
    "cause" TEXT COLLATE "C" NOT NULL,
    "startedAt" TIMESTAMP(3) NOT NULL,
    "endedAt" TIMESTAMP(3),
    "recoveredSince" TIMESTAMP(3),

    CONSTRAINT "ObservationGap_pkey" PRIMARY KEY ("id")
);

-- CreateTable
CREATE TABLE "Outage" (
    "id" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "nodeId" TEXT COLLATE "C" NOT NULL,
    "hostId" TEXT COLLATE "C",
    "machineName" TEXT COLLATE "C" NOT NULL,
    "cause" TEXT COLLATE "C" NOT NULL,
    "startedAt" TIMESTAMP(3) NOT NULL,
    "isStartExact" BOOLEAN NOT NULL,
    "endedAt" TIMESTAMP(3),
    "isEndExact" BOOLEAN NOT NULL,
    "ending" TEXT COLLATE "C",

    CONSTRAINT "Outage_pkey" PRIMARY KEY ("id")
);

-- CreateIndex
CREATE INDEX "ObservationGap_endedAt_idx" ON "ObservationGap"("endedAt");

-- CreateIndex
CREATE INDEX "ObservationGap_startedAt_id_idx" ON "ObservationGap"("startedAt", "id");

-- CreateIndex
CREATE INDEX "Outage_endedAt_idx" ON "Outage"("endedAt");

-- CreateIndex
CREATE INDEX "Outage_machineName_idx" ON "Outage"("machineName");

-- CreateIndex
CREATE INDEX "Outage_nodeId_idx" ON "Outage"("nodeId");

-- CreateIndex
CREATE INDEX "Outage_startedAt_id_idx" ON "Outage"("startedAt", "id");
