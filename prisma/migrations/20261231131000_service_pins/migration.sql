-- CreateTable
CREATE TABLE "ServicePin" (
    "clusterId" TEXT NOT NULL,
    "serviceName" TEXT NOT NULL,
    "hostIdsJson" TEXT NOT NULL,

    PRIMARY KEY ("clusterId", "serviceName")
);
