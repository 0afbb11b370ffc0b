-- CreateTable
CREATE TABLE "StoredUnlockKey" (
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "keySealed" TEXT COLLATE "C" NOT NULL,
    "digest" TEXT COLLATE "C" NOT NULL,
    "specVersion" BIGINT NOT NULL,
    "storedAt" TIMESTAMP(3) NOT NULL,
    "revealedAt" TIMESTAMP(3),

    CONSTRAINT "StoredUnlockKey_pkey" PRIMARY KEY ("clusterId")
);
