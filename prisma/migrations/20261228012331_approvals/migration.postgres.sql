-- CreateTable
CREATE TABLE "Approval" (
    "id" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "stack" TEXT COLLATE "C" NOT NULL,
    "kind" TEXT COLLATE "C" NOT NULL,
    "name" TEXT COLLATE "C" NOT NULL,
    "readOnly" BOOLEAN NOT NULL,
    "objectId" TEXT COLLATE "C",
    "ownerStack" TEXT COLLATE "C",
    "granteesJson" TEXT COLLATE "C",
    "approvedBy" TEXT COLLATE "C" NOT NULL,
    "approvedAt" TIMESTAMP(3) NOT NULL,

    CONSTRAINT "Approval_pkey" PRIMARY KEY ("id")
);
