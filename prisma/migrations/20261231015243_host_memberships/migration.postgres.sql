-- AlterTable
ALTER TABLE "Host" ADD COLUMN     "renamesJson" TEXT COLLATE "C",
ADD COLUMN     "retiredAt" TIMESTAMP(3);

-- CreateTable
CREATE TABLE "FormerHost" (
    "id" TEXT COLLATE "C" NOT NULL,
    "name" TEXT COLLATE "C" NOT NULL,
    "forgottenAt" TIMESTAMP(3) NOT NULL,
    "replacedById" TEXT COLLATE "C",

    CONSTRAINT "FormerHost_pkey" PRIMARY KEY ("id")
);

-- CreateTable
CREATE TABLE "HostMembership" (
    "hostId" TEXT COLLATE "C" NOT NULL,
    "nodeId" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "seq" BIGINT NOT NULL,
    "leftAt" TIMESTAMP(3),
    "joinedAt" TIMESTAMP(3),
    "hostname" TEXT COLLATE "C",
    "role" TEXT COLLATE "C",
    "availability" TEXT COLLATE "C",
    "labelsJson" TEXT COLLATE "C",

    CONSTRAINT "HostMembership_pkey" PRIMARY KEY ("hostId","nodeId")
);

-- CreateIndex
CREATE INDEX "FormerHost_replacedById_idx" ON "FormerHost"("replacedById");

-- CreateIndex
CREATE INDEX "FormerHost_name_idx" ON "FormerHost"("name");

-- CreateIndex
CREATE INDEX "HostMembership_nodeId_idx" ON "HostMembership"("nodeId");
