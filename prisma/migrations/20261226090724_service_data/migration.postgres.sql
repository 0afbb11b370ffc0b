-- CreateTable
CREATE TABLE "ServiceData" (
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "serviceId" TEXT COLLATE "C" NOT NULL,
    "homesJson" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "ServiceData_pkey" PRIMARY KEY ("clusterId","serviceId")
);
