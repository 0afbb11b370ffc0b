-- CreateTable
CREATE TABLE "Repository" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "clusterId" TEXT NOT NULL,
    "name" TEXT NOT NULL,
    "url" TEXT NOT NULL,
    "branch" TEXT,
    "intervalSeconds" INTEGER NOT NULL,
    "username" TEXT,
    "hostKeysJson" TEXT NOT NULL,
    "caCertificate" TEXT,
    "secretsSealed" TEXT NOT NULL,
    "statusJson" TEXT NOT NULL,
    "createdAt" DATETIME NOT NULL
);
