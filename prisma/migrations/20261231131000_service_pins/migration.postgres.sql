-- CreateTable
CREATE TABLE "ServicePin" (
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "serviceName" TEXT COLLATE "C" NOT NULL,
    "hostIdsJson" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "ServicePin_pkey" PRIMARY KEY ("clusterId","serviceName")
);
