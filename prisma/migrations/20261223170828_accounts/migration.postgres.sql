-- CreateTable
CREATE TABLE "Account" (
    "id" TEXT COLLATE "C" NOT NULL PRIMARY KEY,
    "name" TEXT COLLATE "C" NOT NULL,
    "role" TEXT COLLATE "C" NOT NULL,
    "permissionsJson" TEXT COLLATE "C" NOT NULL,
    "clustersJson" TEXT COLLATE "C",
    "passwordHash" TEXT COLLATE "C" NOT NULL,
    "passwordSetAt" TIMESTAMP(3) NOT NULL,
    "createdAt" TIMESTAMP(3) NOT NULL,
    "createdById" TEXT COLLATE "C",
    "disabledAt" TIMESTAMP(3)
);

-- CreateIndex
CREATE UNIQUE INDEX "Account_name_key" ON "Account"("name");
