-- CreateTable
CREATE TABLE "StoredUnlockKey" (
    "clusterId" TEXT NOT NULL PRIMARY KEY,
    "keySealed" TEXT NOT NULL,
    "digest" TEXT NOT NULL,
    "specVersion" INTEGER NOT NULL,
    "storedAt" DATETIME NOT NULL,
    "revealedAt" DATETIME
);
