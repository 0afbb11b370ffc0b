-- AlterTable
ALTER TABLE "Version" ADD COLUMN "commitJson" TEXT;

-- CreateTable
CREATE TABLE "GitSource" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "clusterId" TEXT NOT NULL,
    "stack" TEXT NOT NULL,
    "repositoryId" TEXT NOT NULL,
    "optionsSealed" TEXT NOT NULL,
    "isManual" BOOLEAN NOT NULL,
    "permissionsJson" TEXT NOT NULL,
    "followedBy" TEXT NOT NULL,
    "followedAt" DATETIME NOT NULL,
    "pauseJson" TEXT,
    "statusJson" TEXT NOT NULL
);

-- CreateIndex
CREATE UNIQUE INDEX "GitSource_clusterId_stack_key" ON "GitSource"("clusterId", "stack");
