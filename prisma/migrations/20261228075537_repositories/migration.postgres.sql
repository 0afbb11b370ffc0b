-- CreateTable
CREATE TABLE "Repository" (
    "id" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "name" TEXT COLLATE "C" NOT NULL,
    "url" TEXT COLLATE "C" NOT NULL,
    "branch" TEXT COLLATE "C",
    "intervalSeconds" BIGINT NOT NULL,
    "username" TEXT COLLATE "C",
    "hostKeysJson" TEXT COLLATE "C" NOT NULL,
    "caCertificate" TEXT COLLATE "C",
    "secretsSealed" TEXT COLLATE "C" NOT NULL,
    "statusJson" TEXT COLLATE "C" NOT NULL,
    "createdAt" TIMESTAMP(3) NOT NULL,

    CONSTRAINT "Repository_pkey" PRIMARY KEY ("id")
);
