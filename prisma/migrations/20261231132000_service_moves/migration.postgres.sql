-- CreateTable
CREATE TABLE "ServiceMove" (
    "operationId" TEXT COLLATE "C" NOT NULL,
    "phase" TEXT COLLATE "C" NOT NULL,
    "detailsJson" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "ServiceMove_pkey" PRIMARY KEY ("operationId")
);
