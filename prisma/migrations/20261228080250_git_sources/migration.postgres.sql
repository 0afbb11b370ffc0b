-- AlterTable
ALTER TABLE "Version" ADD COLUMN     "commitJson" TEXT COLLATE "C";

-- CreateTable
CREATE TABLE "GitSource" (
    "id" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "stack" TEXT COLLATE "C" NOT NULL,
    "repositoryId" TEXT COLLATE "C" NOT NULL,
    "optionsSealed" TEXT COLLATE "C" NOT NULL,
    "isManual" BOOLEAN NOT NULL,
    "permissionsJson" TEXT COLLATE "C" NOT NULL,
    "followedBy" TEXT COLLATE "C" NOT NULL,
    "followedAt" TIMESTAMP(3) NOT NULL,
    "pauseJson" TEXT COLLATE "C",
    "statusJson" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "GitSource_pkey" PRIMARY KEY ("id")
);

-- CreateIndex
CREATE UNIQUE INDEX "GitSource_clusterId_stack_key" ON "GitSource"("clusterId", "stack");
