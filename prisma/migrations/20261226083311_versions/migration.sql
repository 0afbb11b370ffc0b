-- CreateTable
CREATE TABLE "Version" (
    "clusterId" TEXT NOT NULL,
    "kind" TEXT NOT NULL,
    "name" TEXT NOT NULL,
    "number" INTEGER NOT NULL,
    "stack" TEXT,
    "cause" TEXT NOT NULL,
    "outcome" TEXT NOT NULL,
    "actorJson" TEXT NOT NULL,
    "reason" TEXT,
    "operationId" TEXT NOT NULL,
    "restoredFrom" INTEGER,
    "imagesJson" TEXT NOT NULL,
    "createdAt" DATETIME NOT NULL,
    "contentSealed" TEXT NOT NULL,

    PRIMARY KEY ("clusterId", "kind", "name", "number")
);

-- CreateIndex
CREATE INDEX "Version_operationId_idx" ON "Version"("operationId");
