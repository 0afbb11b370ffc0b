-- CreateTable
CREATE TABLE "LastKnownObject" (
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "key" TEXT COLLATE "C" NOT NULL,
    "mark" TEXT COLLATE "C" NOT NULL,
    "contentSealed" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "LastKnownObject_pkey" PRIMARY KEY ("clusterId","key")
);
