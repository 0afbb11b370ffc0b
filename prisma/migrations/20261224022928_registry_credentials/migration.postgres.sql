-- CreateTable
CREATE TABLE "RegistryCredentials" (
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "registry" TEXT COLLATE "C" NOT NULL,
    "username" TEXT COLLATE "C" NOT NULL,
    "passwordSealed" TEXT COLLATE "C" NOT NULL,
    "savedAt" TIMESTAMP(3) NOT NULL,

    PRIMARY KEY ("clusterId", "registry")
);
