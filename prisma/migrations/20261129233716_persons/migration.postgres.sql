-- CreateTable
CREATE TABLE "Person" (
    "id" TEXT COLLATE "C" NOT NULL PRIMARY KEY,
    "issuer" TEXT COLLATE "C" NOT NULL,
    "subject" TEXT COLLATE "C" NOT NULL,
    "name" TEXT COLLATE "C" NOT NULL,
    "role" TEXT COLLATE "C" NOT NULL,
    "permissionsJson" TEXT COLLATE "C" NOT NULL,
    "clustersJson" TEXT COLLATE "C",
    "expiresAt" TIMESTAMP(3) NOT NULL,
    "endedAt" TIMESTAMP(3)
);

-- A session acts as a key or a person: the same column, by a wider name.
ALTER TABLE "Session" RENAME COLUMN "apiKeyId" TO "holderId";
