-- CreateTable
CREATE TABLE "BoundVolume" (
    "clusterId" TEXT NOT NULL,
    "stack" TEXT NOT NULL,
    "name" TEXT NOT NULL,
    "optionsDigest" TEXT NOT NULL,

    PRIMARY KEY ("clusterId", "stack", "name", "optionsDigest")
);
