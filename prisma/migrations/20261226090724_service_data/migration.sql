-- CreateTable
CREATE TABLE "ServiceData" (
    "clusterId" TEXT NOT NULL,
    "serviceId" TEXT NOT NULL,
    "homesJson" TEXT NOT NULL,

    PRIMARY KEY ("clusterId", "serviceId")
);
