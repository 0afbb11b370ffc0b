-- CreateTable
CREATE TABLE "Version" (
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "kind" TEXT COLLATE "C" NOT NULL,
    "name" TEXT COLLATE "C" NOT NULL,
    "number" BIGINT NOT NULL,
    "stack" TEXT COLLATE "C",
    "cause" TEXT COLLATE "C" NOT NULL,
    "outcome" TEXT COLLATE "C" NOT NULL,
    "actorJson" TEXT COLLATE "C" NOT NULL,
    "reason" TEXT COLLATE "C",
    "operationId" TEXT COLLATE "C" NOT NULL,
    "restoredFrom" BIGINT,
    "imagesJson" TEXT COLLATE "C" NOT NULL,
    "createdAt" TIMESTAMP(3) NOT NULL,
    "contentSealed" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "Version_pkey" PRIMARY KEY ("clusterId","kind","name","number")
);

-- CreateIndex
CREATE INDEX "Version_operationId_idx" ON "Version"("operationId");
