-- CreateTable
CREATE TABLE "Fleet" (
    "clusterId" TEXT COLLATE "C" NOT NULL PRIMARY KEY,
    "document" TEXT COLLATE "C" NOT NULL,
    "operationId" TEXT COLLATE "C" NOT NULL,
    "actorJson" TEXT COLLATE "C" NOT NULL,
    "appliedAt" TIMESTAMP(3) NOT NULL,
    "driftJson" TEXT COLLATE "C" NOT NULL,
    "driftSince" TIMESTAMP(3)
);
