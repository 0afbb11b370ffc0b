-- AlterTable
ALTER TABLE "Host" ADD COLUMN "renamesJson" TEXT;
ALTER TABLE "Host" ADD COLUMN "retiredAt" DATETIME;

-- CreateTable
CREATE TABLE "HostMembership" (
    "hostId" TEXT NOT NULL,
    "nodeId" TEXT NOT NULL,
    "clusterId" TEXT NOT NULL,
    "seq" INTEGER NOT NULL,
    "leftAt" DATETIME,
    "joinedAt" DATETIME,
    "hostname" TEXT,
    "role" TEXT,
    "availability" TEXT,
    "labelsJson" TEXT,

    PRIMARY KEY ("hostId", "nodeId")
);

-- CreateTable
CREATE TABLE "FormerHost" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "name" TEXT NOT NULL,
    "forgottenAt" DATETIME NOT NULL,
    "replacedById" TEXT
);

-- CreateIndex
CREATE INDEX "HostMembership_nodeId_idx" ON "HostMembership"("nodeId");

-- CreateIndex
CREATE INDEX "FormerHost_name_idx" ON "FormerHost"("name");

-- CreateIndex
CREATE INDEX "FormerHost_replacedById_idx" ON "FormerHost"("replacedById");
