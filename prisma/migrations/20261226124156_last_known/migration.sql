-- CreateTable
CREATE TABLE "LastKnownObject" (
    "clusterId" TEXT NOT NULL,
    "key" TEXT NOT NULL,
    "mark" TEXT NOT NULL,
    "contentSealed" TEXT NOT NULL,

    PRIMARY KEY ("clusterId", "key")
);
