-- CreateTable
CREATE TABLE "ServiceMove" (
    "operationId" TEXT NOT NULL PRIMARY KEY,
    "phase" TEXT NOT NULL,
    "detailsJson" TEXT NOT NULL
);
